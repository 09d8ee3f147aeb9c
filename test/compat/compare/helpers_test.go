package compare

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"
	starlarkjson "go.starlark.net/lib/json"
	"go.starlark.net/starlark"
	"golang.org/x/crypto/ssh"
)

var errMissingInput = errors.New("an earlier response lacked the input")

// A call holds the arguments of a helper.
type call struct {
	args   starlark.Tuple
	kwargs []starlark.Tuple
}

// unpack takes pairs of a parameter's name and a pointer. A name that ends in ? is optional.
func (c call) unpack(pairs ...any) error { return starlark.UnpackArgs("", c.args, c.kwargs, pairs...) }

// helpers returns the functions that expressions can call. README.md lists them.
func helpers() starlark.StringDict {
	all := starlark.StringDict{"now": starlark.NewBuiltin("now",
		func(*starlark.Thread, *starlark.Builtin, starlark.Tuple, []starlark.Tuple) (starlark.Value, error) {
			return starlark.MakeInt64(time.Now().Unix()), nil
		})}
	for name, helper := range map[string]func(call) (string, error){
		"b64":    encoder(base64.StdEncoding.EncodeToString),
		"b64url": encoder(base64.RawURLEncoding.EncodeToString),
		"sha256": encoder(func(data []byte) string { sum := sha256.Sum256(data); return string(sum[:]) }),
		"date":   dateHelper, "jwt": jwtHelper, "csr": csrHelper, "pubkey": publicKeyHelper, "sshkey": sshKeyHelper, "totp": totpHelper,
	} {
		all[name] = starlark.NewBuiltin(name,
			func(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
				text, err := helper(call{args, kwargs})
				return starlark.String(text), err
			})
	}
	return all
}

func encoder(encode func([]byte) string) func(call) (string, error) {
	return func(c call) (string, error) {
		var text string
		err := c.unpack("text", &text)
		return encode([]byte(text)), err
	}
}

func dateHelper(c call) (string, error) {
	var seconds int64
	err := c.unpack("seconds", &seconds)
	return time.Unix(time.Now().Unix()+seconds, 0).UTC().Format(time.RFC3339), err
}

var testKeys sync.Map // from a seed to its *rsa.PrivateKey

// testKey returns an RSA key that is the same in every run, and so is no secret.
func testKey(seed int) *rsa.PrivateKey {
	if key, ok := testKeys.Load(seed); ok {
		return key.(*rsa.PrivateKey)
	}
	source, one, e := rand.NewChaCha8([32]byte{byte(seed)}), big.NewInt(1), big.NewInt(65537)
	var primes []*big.Int
	for len(primes) < 2 {
		var candidate [128]byte
		_, _ = source.Read(candidate[:]) // never fails
		candidate[0] |= 0xc0
		candidate[127] |= 1
		if p := new(big.Int).SetBytes(candidate[:]); p.ProbablyPrime(1) && new(big.Int).Mod(p, e).Cmp(one) != 0 {
			primes = append(primes, p)
		}
	}
	totient := new(big.Int).Mul(new(big.Int).Sub(primes[0], one), new(big.Int).Sub(primes[1], one))
	key := &rsa.PrivateKey{
		N: new(big.Int).Mul(primes[0], primes[1]), E: 65537,
		D: new(big.Int).ModInverse(e, totient), Primes: primes,
	}
	key.Precompute()
	testKeys.Store(seed, key)
	return key
}

// jwtHelper signs its keyword arguments as claims. None removes a default claim.
func jwtHelper(c call) (string, error) {
	now, seed, claims := time.Now().Unix(), 1, starlark.NewDict(0)
	defaults := []starlark.Tuple{
		{starlark.String("iat"), starlark.MakeInt64(now - 5)},
		{starlark.String("nbf"), starlark.MakeInt64(now - 5)},
		{starlark.String("exp"), starlark.MakeInt64(now + 600)},
	}
	for _, pair := range append(defaults, c.kwargs...) {
		var err error
		switch {
		case pair[0] == starlark.String("seed"):
			err = starlark.AsInt(pair[1], &seed)
		case pair[1] == starlark.None:
			_, _, err = claims.Delete(pair[0])
		default:
			err = claims.SetKey(pair[0], pair[1])
		}
		if err != nil {
			return "", err
		}
	}
	payload, err := starlark.Call(&starlark.Thread{}, starlarkjson.Module.Members["encode"], starlark.Tuple{claims}, nil)
	if err != nil {
		return "", err
	}
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"alg":"RS256","typ":"JWT"}`)) + "." + encode([]byte(payload.(starlark.String)))
	digest := sha256.Sum256([]byte(signed))
	signature, err := rsa.SignPKCS1v15(nil, testKey(seed), crypto.SHA256, digest[:])
	return signed + "." + encode(signature), err
}

// csrHelper takes a common name and then DNS names.
func csrHelper(c call) (string, error) {
	org, seed := "", 1
	if err := (call{kwargs: c.kwargs}).unpack("org?", &org, "seed?", &seed); err != nil || len(c.args) == 0 {
		return "", fmt.Errorf("write csr(NAME, DNS..., org=, seed=): %w", err)
	}
	names := mapSlice(c.args, func(v starlark.Value) string { text, _ := starlark.AsString(v); return text })
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: names[0]}, DNSNames: names[1:]}
	if org != "" {
		template.Subject.Organization = []string{org}
	}
	der, err := x509.CreateCertificateRequest(rand.NewChaCha8([32]byte{}), template, testKey(seed))
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})), err
}

func publicKeyHelper(c call) (string, error) {
	seed := 1
	if err := c.unpack("seed?", &seed); err != nil {
		return "", err
	}
	der, err := x509.MarshalPKIXPublicKey(testKey(seed).Public())
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})), err
}

func sshKeyHelper(c call) (string, error) {
	kind := "ed25519"
	if err := c.unpack("kind?", &kind); err != nil {
		return "", err
	}
	public := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public()
	if kind == "rsa" {
		public = testKey(1).Public()
	}
	key, err := ssh.NewPublicKey(public)
	if err != nil {
		return "", err
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))), nil
}

// totpHelper returns the current code of a base32 key or an otpauth URL.
func totpHelper(c call) (string, error) {
	key, digits, period, algorithm := "", 6, uint(30), "sha1"
	if err := c.unpack("key", &key, "digits?", &digits, "period?", &period, "algorithm?", &algorithm); err != nil {
		return "", err
	}
	if parsed, err := otp.NewKeyFromURL(key); err == nil && parsed.Secret() != "" {
		key = parsed.Secret()
	}
	hash := map[string]otp.Algorithm{"sha1": otp.AlgorithmSHA1, "sha256": otp.AlgorithmSHA256, "sha512": otp.AlgorithmSHA512}[algorithm]
	code, err := totp.GenerateCodeCustom(key, time.Now(), totp.ValidateOpts{Period: period, Digits: otp.Digits(digits), Algorithm: hash})
	if err != nil || key == missing {
		return "", errMissingInput
	}
	return code, nil
}
