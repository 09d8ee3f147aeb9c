package totp

import (
	"bytes"
	"cmp"
	"encoding/base32"
	"encoding/base64"
	"fmt"
	"image/png"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/strongroom/strongroom/internal/engine"
)

// Limits on request parameters. Within them, a QR code takes less than a second to generate.
const (
	minKeySize  = 16 // RFC 4226, R6
	maxKeySize  = 512
	maxQRSize   = 2000
	maxNameSize = 256 // in bytes; applies separately to the issuer and the account name, which both go into the QR code
)

type keyRequest struct {
	Generate  bool          `json:"generate" help:"Generate a new key instead of importing one."`
	Exported  bool          `json:"exported" default:"true" help:"Return the generated key as a URL and a QR code. The key is never shown again."`
	KeySize   int64         `json:"key_size" default:"20" help:"Size of the generated key in bytes, from 16 to 512."`
	URL       string        `json:"url" help:"Key to import, as an otpauth:// URL. Values in the URL override the corresponding fields of this request."`
	Key       string        `json:"key" help:"Key to import, as a Base32 string."`
	Issuer    string        `json:"issuer" help:"Service that the codes are for."`
	Account   string        `json:"account_name" help:"Account that the codes are for."`
	Period    time.Duration `json:"period" default:"30" help:"How long a code is valid."`
	Algorithm string        `json:"algorithm" default:"SHA1" enum:"SHA1,SHA256,SHA512" help:"Hash algorithm. Many apps support only SHA1."`
	Digits    int64         `json:"digits" default:"6" help:"Number of digits in a code: 6 or 8."`
	Skew      int64         `json:"skew" default:"1" help:"Allowed clock skew, in periods: 0 or 1."`
	QRSize    int64         `json:"qr_size" default:"200" help:"Width of the QR code in pixels, at most 2000. 0 omits the QR code."`
}

// info holds the settings that are returned when a key is read.
type info struct {
	Account   string `json:"account_name"`
	Algorithm string `json:"algorithm" enum:"SHA1,SHA256,SHA512"`
	Digits    int64  `json:"digits"`
	Issuer    string `json:"issuer"`
	Period    int64  `json:"period" help:"Seconds."`
}

// key is a TOTP key, in the format in which it is stored.
type key struct {
	info
	Skew   int64  `json:"skew"`
	Secret string `json:"key"` // Base32 without padding
}

// Format implements fmt.Formatter, so that the key material is never printed.
func (k *key) Format(f fmt.State, _ rune) { fmt.Fprint(f, "[key]") }

// made is the response that exports a generated key to an authenticator app.
type made struct {
	Barcode string `json:"barcode,omitempty" help:"QR code of the URL, as a base64-encoded PNG."`
	URL     string `json:"url" help:"The otpauth:// URL that contains the key."`
}

// buildKey generates or imports a key. The second result is non-nil only for a generated key with exported=true.
func (r *keyRequest) buildKey() (*key, *made, error) {
	if r.Generate {
		return r.generate()
	}
	if r.URL == "" && r.Key == "" {
		return nil, nil, engine.Invalidf("no key was given: provide the url or key parameter, or set generate=true")
	}

	secret := r.Key
	if r.URL != "" {
		if r.Key != "" {
			return nil, nil, engine.Invalidf("the url parameter already contains the key: provide url or key, not both")
		}
		var err error
		secret, err = r.parseURL()
		if err != nil {
			return nil, nil, err
		}
	}

	separators := strings.NewReplacer(" ", "", "-", "", "=", "")
	secret = strings.ToUpper(separators.Replace(strings.TrimSpace(secret)))
	decoded, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(secret)
	if err != nil || len(decoded) == 0 {
		return nil, nil, engine.Invalidf("the key is not valid Base32: it may contain only the letters A to Z and the digits 2 to 7")
	}

	k, err := r.newKey(secret)
	return k, nil, err
}

// parseURL copies the settings from r.URL into r, and returns the URL's secret
// (https://github.com/google/google-authenticator/wiki/Key-Uri-Format).
func (r *keyRequest) parseURL() (string, error) {
	k, err := otp.NewKeyFromURL(r.URL)
	if err != nil || !strings.HasPrefix(strings.ToLower(r.URL), "otpauth://") {
		return "", engine.Invalidf("url must be of the form otpauth://totp/ISSUER:ACCOUNT?secret=KEY&issuer=ISSUER")
	}
	if k.Type() != "totp" {
		return "", engine.Invalidf("url: codes of type %q are not supported: the type must be totp", k.Type())
	}
	u, err := url.Parse(strings.TrimSpace(r.URL))
	if err != nil {
		return "", engine.Invalidf("url could not be parsed")
	}

	query := u.Query()
	if digits := query.Get("digits"); digits != "" {
		n, err := strconv.ParseInt(digits, 10, 32)
		if err != nil {
			return "", engine.Invalidf("url: digits must be a number")
		}
		r.Digits = n
	}
	if period := query.Get("period"); period != "" {
		seconds, err := strconv.ParseInt(period, 10, 32)
		if err != nil {
			return "", engine.Invalidf("url: period must be a number")
		}
		r.Period = time.Duration(seconds) * time.Second
	}

	r.Algorithm = cmp.Or(query.Get("algorithm"), r.Algorithm)
	r.Issuer = cmp.Or(k.Issuer(), r.Issuer)
	r.Account = cmp.Or(k.AccountName(), r.Account)
	return k.Secret(), nil
}

func (r *keyRequest) newKey(secret string) (*key, error) {
	r.Algorithm = strings.ToUpper(r.Algorithm)
	switch {
	case parseAlgorithm(r.Algorithm) < 0:
		return nil, engine.Invalidf("unknown algorithm %q: it must be SHA1, SHA256 or SHA512", r.Algorithm)
	case r.Digits != 6 && r.Digits != 8:
		return nil, engine.Invalidf("digits must be 6 or 8")
	case r.Period < time.Second:
		return nil, engine.Invalidf("period must be at least one second")
	case r.Skew != 0 && r.Skew != 1:
		return nil, engine.Invalidf("skew must be 0 or 1")
	case len(r.Issuer) > maxNameSize || len(r.Account) > maxNameSize:
		return nil, engine.Invalidf("issuer and account_name must each be at most %d bytes", maxNameSize)
	}

	settings := info{Account: r.Account, Algorithm: r.Algorithm, Digits: r.Digits, Issuer: r.Issuer, Period: int64(r.Period / time.Second)}
	return &key{info: settings, Skew: r.Skew, Secret: secret}, nil
}

// parseAlgorithm returns the named hash algorithm, or -1 if the name is unknown.
func parseAlgorithm(name string) otp.Algorithm {
	switch name {
	case "SHA1":
		return otp.AlgorithmSHA1
	case "SHA256":
		return otp.AlgorithmSHA256
	case "SHA512":
		return otp.AlgorithmSHA512
	}
	return -1
}

func (r *keyRequest) generate() (*key, *made, error) {
	switch {
	case r.URL != "" || r.Key != "":
		return nil, nil, engine.Invalidf("generate=true cannot be combined with url or key")
	case r.Issuer == "" || r.Account == "":
		return nil, nil, engine.Invalidf("a new key needs issuer and account_name, " +
			"because authenticator apps show these values next to the code")
	case r.KeySize < minKeySize || r.KeySize > maxKeySize:
		return nil, nil, engine.Invalidf("key_size must be %d to %d bytes", minKeySize, maxKeySize)
	case r.QRSize < 0 || r.QRSize > maxQRSize:
		return nil, nil, engine.Invalidf("qr_size must be 0 to %d pixels", maxQRSize)
	}

	k, err := r.newKey("")
	if err != nil {
		return nil, nil, err
	}
	generated, err := totp.Generate(totp.GenerateOpts{
		Issuer:      r.Issuer,
		AccountName: r.Account,
		Period:      uint(k.Period),
		SecretSize:  uint(r.KeySize),
		Digits:      otp.Digits(r.Digits),
		Algorithm:   parseAlgorithm(r.Algorithm),
	})
	if err != nil {
		return nil, nil, fmt.Errorf("totp: generate key: %w", err)
	}
	k.Secret = generated.Secret()
	if !r.Exported {
		return k, nil, nil
	}

	exported := &made{URL: generated.URL()}
	if r.QRSize > 0 {
		image, err := generated.Image(int(r.QRSize), int(r.QRSize))
		if err != nil {
			return nil, nil, engine.Invalidf("qr_size: the QR code does not fit in %d pixels: "+
				"increase qr_size, or set qr_size=0 to omit the QR code", r.QRSize)
		}
		var out bytes.Buffer
		if err := png.Encode(&out, image); err != nil {
			return nil, nil, fmt.Errorf("totp: encode barcode: %w", err)
		}
		exported.Barcode = base64.StdEncoding.EncodeToString(out.Bytes())
	}
	return k, exported, nil
}
