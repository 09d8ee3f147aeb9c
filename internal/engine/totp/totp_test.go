package totp

import (
	"bytes"
	"encoding/base32"
	"encoding/base64"
	"encoding/json"
	"image/png"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

type body = map[string]any

// mustDo sends a request that must succeed, and returns the response data.
func mustDo(t *testing.T, m *enginetest.Mounted, op engine.Operation, path string, in body) (out body) {
	t.Helper()
	resp, err := m.Do(op, path, in)
	if err != nil {
		t.Fatalf("%s %s: %v", op, path, err)
	}
	if text := enginetest.JSON(t, resp); text != "" {
		if err := json.Unmarshal([]byte(text), &out); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

func mount(t *testing.T) *enginetest.Mounted {
	return enginetest.New(t, storage.NewMem(), "totp/", Factory, nil)
}

// The expected codes come from RFC 6238, appendix B.
func TestVectors(t *testing.T) {
	t.Parallel()
	seed := strings.Repeat("1234567890", 7)
	for name, size := range map[string]int{"SHA1": 20, "SHA256": 32, "SHA512": 64} {
		k := &key{info{Algorithm: name, Digits: 8, Period: 30}, 0, base32.StdEncoding.EncodeToString([]byte(seed[:size]))}
		for at, want := range map[int64]map[string]string{
			59:          {"SHA1": "94287082", "SHA256": "46119246", "SHA512": "90693936"},
			1111111109:  {"SHA1": "07081804", "SHA256": "68084774", "SHA512": "25091201"},
			20000000000: {"SHA1": "65353130", "SHA256": "77737706", "SHA512": "47863826"},
		} {
			if got, err := k.code(at / k.Period); err != nil || got != want[name] {
				t.Errorf("%s at %d: %s, %v", name, at, got, err)
			}
		}
	}
}

// A code changes exactly at its expire_time.
func TestCodeReportsItsExpiry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := mount(t)
		mustDo(t, m, engine.Update, "keys/app", body{"key": "gezd gnbv gy3t qojq", "period": 45})
		time.Sleep(7 * time.Second)
		first := mustDo(t, m, engine.Read, "code/app", nil)
		if first["period"] != 45.0 {
			t.Errorf("period = %v, want 45", first["period"])
		}
		time.Sleep(time.Until(time.Unix(int64(first["expire_time"].(float64)), 0)) - time.Millisecond)
		if got := mustDo(t, m, engine.Read, "code/app", nil); got["code"] != first["code"] {
			t.Errorf("just before the expiry: %v, want %v", got, first)
		}
		time.Sleep(time.Millisecond)
		if got := mustDo(t, m, engine.Read, "code/app", nil); got["code"] == first["code"] {
			t.Errorf("at the expiry: still %v", got)
		}
	})
}

// A code is accepted only once, during its own period or an adjacent one. The number of wrong guesses is limited.
func TestCodesCountOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := mount(t)
		mustDo(t, m, engine.Update, "keys/app", body{"key": "gezd gnbv gy3t qojq"})
		code := func() body { return body{"code": mustDo(t, m, engine.Read, "code/app", nil)["code"]} }
		valid := func(in body) bool { return mustDo(t, m, engine.Update, "code/app", in)["valid"].(bool) }
		first := code()
		time.Sleep(30 * time.Second)
		if !valid(first) {
			t.Error("a code of the last period is refused")
		}
		if _, err := m.Do(engine.Update, "code/app", first); err == nil || !strings.Contains(err.Error(), "code already used") {
			t.Errorf("a used code: %v", err)
		}
		if !valid(code()) {
			t.Error("a code is refused because another was used")
		}
		old := code()
		time.Sleep(time.Minute)
		if valid(old) {
			t.Error("an old code counts")
		}
		for range maxFailures - 1 {
			valid(body{"code": "x"})
		}
		if _, err := m.Do(engine.Update, "code/app", code()); engine.KindOf(err) != engine.TooMany {
			t.Errorf("a code after %d wrong ones: %v", maxFailures, err)
		}
		time.Sleep(lockoutDuration)
		if valid(body{"code": "x"}) || !valid(code()) {
			t.Error("codes do not count again after the pause")
		}
	})
}

// If several requests validate the same code concurrently, exactly one succeeds.
func TestOneOfSeveral(t *testing.T) {
	t.Parallel()
	m := mount(t)
	mustDo(t, m, engine.Update, "keys/app", body{"key": "GEZDGNBVGY3TQOJQ", "period": "1h"})
	code := mustDo(t, m, engine.Read, "code/app", nil)["code"]
	var wg sync.WaitGroup
	accepted := make(chan int, 8)
	for range cap(accepted) {
		wg.Go(func() {
			if resp, err := m.Do(engine.Update, "code/app", body{"code": code}); err == nil && resp.Data == (checked{true}) {
				accepted <- 1
			}
		})
	}
	wg.Wait()
	if len(accepted) != 1 {
		t.Errorf("it counted %d times", len(accepted))
	}
}

// A generated key is returned once, as a URL and a QR code. Importing that URL creates a key that generates the same codes.
func TestGenerate(t *testing.T) {
	t.Parallel()
	m := mount(t)
	params := body{"generate": true, "issuer": "Our company", "account_name": "ada@example.com", "algorithm": "SHA256", "digits": 8, "period": 3600, "key_size": 32}
	got := mustDo(t, m, engine.Update, "keys/ada", params)
	picture, err := png.Decode(base64.NewDecoder(base64.StdEncoding, strings.NewReader(got["barcode"].(string))))
	if err != nil || picture.Bounds().Dx() != 200 {
		t.Errorf("the barcode is %v", err)
	}
	mustDo(t, m, engine.Update, "keys/copy", body{"url": got["url"]})
	info := mustDo(t, m, engine.Read, "keys/copy", nil)
	if len(info) != 5 || info["issuer"] != "Our company" || info["account_name"] != "ada@example.com" || info["algorithm"] != "SHA256" || info["digits"] != 8.0 || info["period"] != 3600.0 {
		t.Errorf("a key by the URL is %v", info)
	}
	if a, b := mustDo(t, m, engine.Read, "code/ada", nil)["code"], mustDo(t, m, engine.Read, "code/copy", nil)["code"]; a != b || len(a.(string)) != 8 {
		t.Errorf("the codes are %v and %v", a, b)
	}
	params["exported"] = false
	if got := mustDo(t, m, engine.Update, "keys/ada", params); got != nil {
		t.Error("a key is shown that is not to be")
	}
	params["exported"], params["qr_size"] = true, 0
	if got := mustDo(t, m, engine.Update, "keys/ada", params); got["barcode"] != nil || got["url"] == nil {
		t.Error("there is a barcode of no size, or no URL")
	}
	if got := mustDo(t, m, engine.List, "keys", nil)["keys"].([]any); len(got) != 2 {
		t.Errorf("the keys are %v", got)
	}
}

func TestRefuses(t *testing.T) {
	t.Parallel()
	m := mount(t)
	secret := "GEZDGNBVGY3TQOJQ"
	for _, c := range []struct {
		in   body
		want string
	}{
		{body{}, "no key was given"},
		{body{"key": "8"}, "not valid Base32"},
		{body{"key": secret, "url": "otpauth://totp/a?secret=" + secret}, "not both"},
		{body{"key": secret, "digits": 7}, "digits must be 6 or 8"},
		{body{"key": secret, "algorithm": "MD5"}, "unknown algorithm"},
		{body{"key": secret, "period": 0}, "period must be"},
		{body{"key": secret, "skew": 2}, "skew must be 0 or 1"},
		{body{"url": "https://example.com"}, "otpauth://totp/"},
		{body{"url": "otpauth://hotp/a?secret=" + secret}, `"hotp" are not supported`},
		{body{"url": "otpauth://totp/a?secret=" + secret + "&digits=x"}, "digits must be a number"},
		{body{"url": "otpauth://totp/a"}, "not valid Base32"},
		{body{"generate": true}, "issuer and account_name"},
		{body{"generate": true, "issuer": "i", "account_name": "a", "key_size": 8}, "key_size must be"},
		{body{"generate": true, "issuer": "i", "account_name": "a", "qr_size": 1 << 20}, "qr_size must be"},
		{body{"generate": true, "issuer": "i", "account_name": "a", "qr_size": 10}, "does not fit"},
	} {
		_, err := m.Do(engine.Update, "keys/app", c.in)
		if err == nil || !strings.Contains(err.Error(), c.want) || engine.KindOf(err) != engine.Invalid || strings.Contains(err.Error(), secret) {
			t.Errorf("%v: %v", c.in, err)
		}
	}
	if _, err := m.Do(engine.Read, "code/app", nil); err == nil || err.Error() != "unknown key: app" {
		t.Errorf("the code of no key: %v", err)
	}
}

// TestStored checks the stored formats against docs/format/vectors/engines.txt.
func TestStored(t *testing.T) {
	t.Parallel()
	storagetest.Vectors(t, "../../../docs/format/vectors/engines.txt", &key{info{"ada@example.com", "SHA1", 6, "Example", 30}, 1, "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"}, &usage{Steps: []int64{31556952}}, &usage{Failures: 2, LastFailure: 946684800})
}

// The largest QR code can be generated in reasonable time and memory.
func TestLargestBarcode(t *testing.T) {
	t.Parallel()
	name := strings.Repeat("n", maxNameSize)
	_, got, err := (&keyRequest{Generate: true, Exported: true, Issuer: name, Account: name, KeySize: maxKeySize, Period: time.Minute, Algorithm: "SHA1", Digits: 6, QRSize: maxQRSize}).buildKey()
	if err != nil {
		t.Fatal(err)
	}
	if text, err := base64.StdEncoding.DecodeString(got.Barcode); err != nil || !bytes.HasPrefix(text, []byte("\x89PNG")) {
		t.Errorf("%d bytes, %v", len(text), err)
	}
}
