package mfa

import (
	"bytes"
	"context"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"image/png"
	"strings"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/hotp"
	"github.com/pquerna/otp/totp"

	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/engine"
)

type TOTPConfig struct {
	Name        string `json:"name,omitempty" param:"method_name" help:"Name that logins can use instead of the method's ID."`
	Issuer      string `json:"issuer" help:"Name that authenticator apps show for this server."`
	Period      int64  `json:"period" param:",seconds" default:"30" help:"How long a code is valid." answer:"Seconds."`
	KeySize     int64  `json:"key_size" default:"20" help:"Size of each user's secret, in bytes."`
	QRSize      int64  `json:"qr_size" default:"200" help:"Width of the QR code, in pixels. 0 omits the QR code."`
	Algorithm   string `json:"algorithm" default:"SHA1" enum:"SHA1,SHA256,SHA512" help:"Hash algorithm. Some apps support only SHA1."`
	Digits      int64  `json:"digits" default:"6" help:"Number of digits in a code: 6 or 8."`
	Skew        int64  `json:"skew" default:"1" help:"Allowed clock skew, in periods. With 0, only the current code is accepted. With 1, the previous and the next code are accepted too."`
	MaxAttempts int64  `json:"max_validation_attempts" default:"5" help:"Number of consecutive wrong codes that locks a user out for 15 minutes."`
	SelfEnrol   bool   `json:"enable_self_enrollment,omitempty" param:"enable_self_enrollment" help:"Let users set up their own authenticator app when they log in. Users can also replace the app later."`
}

// Validate rejects settings that are invalid or would produce weak codes.
func (m *TOTPConfig) Validate() error {
	if err := checkName(m.Name); err != nil {
		return err
	}

	_, knownAlgorithm := algorithms[m.Algorithm]
	switch {
	case strings.TrimSpace(m.Issuer) == "" || strings.Contains(m.Issuer, ":") || len(m.Issuer) > 128:
		return engine.Invalidf("issuer is required, must be at most 128 bytes, and must not contain ':'")
	case m.Period < 10 || m.Period > 3600:
		return engine.Invalidf("period must be between 10 seconds and an hour")
	case m.KeySize < 16 || m.KeySize > 64:
		return engine.Invalidf("key_size must be between 16 and 64 bytes")
	case m.QRSize != 0 && (m.QRSize < 100 || m.QRSize > 1000):
		return engine.Invalidf("qr_size must be 0, or between 100 and 1000 pixels")
	case !knownAlgorithm:
		return engine.Invalidf("algorithm must be SHA1, SHA256 or SHA512")
	case m.Digits != 6 && m.Digits != 8:
		return engine.Invalidf("digits must be 6 or 8")
	case m.Skew != 0 && m.Skew != 1:
		return engine.Invalidf("skew must be 0 or 1")
	case m.MaxAttempts < 1 || m.MaxAttempts > 100:
		return engine.Invalidf("max_validation_attempts must be between 1 and 100")
	}
	return nil
}

var algorithms = map[string]otp.Algorithm{"SHA1": otp.AlgorithmSHA1, "SHA256": otp.AlgorithmSHA256, "SHA512": otp.AlgorithmSHA512}

// secret is the TOTP key shared with a user's authenticator app, and the method's settings at the time the key was generated.
type secret struct {
	Key         string `json:"secret"` // base32
	Algorithm   string `json:"algorithm"`
	Digits      int64  `json:"digits"`
	Period      int64  `json:"period"`
	Skew        int64  `json:"skew"`
	Unconfirmed bool   `json:"unproved,omitempty"` // marks an old record of an unfinished enrolment, which is ignored
	Merged      bool   `json:"merged,omitempty"`   // see Person.factor
	LastStep    int64  `json:"last,omitempty"`     // time step of the last accepted code; only later steps are accepted
}

// Enrolment is the data that an authenticator app needs to generate a user's codes.
type Enrolment struct {
	Barcode string `json:"barcode" help:"QR code of the URL, as a base64-encoded PNG."`
	URL     string `json:"url" help:"The otpauth:// URL that contains the secret."`
}

// AdminGenerate generates the user's secret for the TOTP method m, on behalf of an administrator.
func (p Person) AdminGenerate(ctx context.Context, m Method) (*Enrolment, error) {
	return p.generate(ctx, m, enroller{admin: true})
}

// Generate generates the user's secret for the TOTP method m, at the user's own request. If the user already has a factor, the codes
// argument must contain a valid code for that factor. A token is not enough, because it may come from a login without MFA.
func (g *Guard) Generate(ctx context.Context, p Person, m Method, codes Codes) (*Enrolment, error) {
	factors, err := p.factors(ctx)
	if err != nil {
		return nil, err
	}

	for _, f := range factors {
		if code, ok := codes.forMethod(f.method); ok && f.secret != nil {
			if err := g.useCode(p, f, code); err != nil {
				return nil, err
			}
			return p.generate(ctx, m, enroller{proved: true})
		}
	}
	return p.generate(ctx, m, enroller{})
}

func (p Person) generate(ctx context.Context, m Method, requester enroller) (*Enrolment, error) {
	s, out, err := newSecret(m, p.Entity.Name)
	if err != nil {
		return nil, err
	}
	if err := p.enrol(ctx, &factor{method: m, owner: p.Entity.ID, secret: s}, requester); err != nil {
		return nil, err
	}
	return out, nil
}

// BeginTOTP generates a secret for the TOTP method m and adds it to the pending login. The caller must store the pending login. The
// secret becomes the user's factor when that login sends a valid code.
func (p Person) BeginTOTP(ctx context.Context, m Method, constraints []Constraint, pending *Pending) (*Enrolment, error) {
	if err := p.mayBeginEnrolment(ctx, m, constraints...); err != nil {
		return nil, err
	}

	s, out, err := newSecret(m, p.Entity.Name)
	if err != nil {
		return nil, err
	}

	if pending.Secrets == nil {
		pending.Secrets = map[string]*secret{}
	}
	pending.Secrets[m.ID] = s
	return out, nil
}

// newSecret generates a secret for the TOTP method m. The authenticator app shows name as the account name.
func newSecret(m Method, name string) (*secret, *Enrolment, error) {
	key, err := totp.Generate(totp.GenerateOpts{
		Issuer:      m.TOTP.Issuer,
		AccountName: name,
		Period:      uint(m.TOTP.Period),
		SecretSize:  uint(m.TOTP.KeySize),
		Digits:      otp.Digits(m.TOTP.Digits),
		Algorithm:   algorithms[m.TOTP.Algorithm],
	})
	if err != nil {
		return nil, nil, fmt.Errorf("mfa: generate a secret: %w", err)
	}

	out := &Enrolment{URL: key.URL()}
	if size := int(m.TOTP.QRSize); size > 0 {
		image, err := key.Image(size, size)
		if err != nil {
			return nil, nil, engine.Invalidf(
				"the QR code does not fit in %d pixels: increase qr_size, or set it to 0 to omit the QR code", size)
		}

		var b bytes.Buffer
		if err := png.Encode(&b, image); err != nil {
			return nil, nil, fmt.Errorf("mfa: draw a QR code: %w", err)
		}
		out.Barcode = base64.StdEncoding.EncodeToString(b.Bytes())
	}

	return m.TOTP.secretRecord(key.Secret()), out, nil
}

// secretRecord returns the record for a base32 key, with the method's current settings.
func (m *TOTPConfig) secretRecord(key string) *secret {
	return &secret{Key: key, Algorithm: m.Algorithm, Digits: m.Digits, Period: m.Period, Skew: m.Skew}
}

// match returns the time step of the given code, or 0 if the code is not valid at the given time.
func (s *secret) match(code string, now time.Time) int64 {
	code = strings.Join(strings.Fields(code), "") // remove spaces: authenticator apps show the digits in groups

	matched := int64(0)
	current := now.Unix() / s.Period
	for step := current - s.Skew; step <= current+s.Skew; step++ {
		want, err := hotp.GenerateCodeCustom(s.Key, uint64(step), hotp.ValidateOpts{
			Digits:    otp.Digits(s.Digits),
			Algorithm: algorithms[s.Algorithm],
		})
		if err == nil && subtle.ConstantTimeCompare([]byte(want), []byte(code)) == 1 {
			matched = step
		}
	}
	return matched
}

// verifyLoginCode checks a code against the user's secret. If the user has no secret yet, the code is checked against the new secret
// in the pending login. A valid code then completes the enrolment.
func (g *Guard) verifyLoginCode(ctx context.Context, p Person, m Method, code string, pending *Pending, requester enroller) error {
	f, err := p.factor(ctx, m)
	if err != nil {
		return err
	}

	switch {
	case f != nil:
		return g.useCode(p, f, code)
	case pending.Secrets[m.ID] != nil:
		f = &factor{method: m, owner: p.Entity.ID, secret: pending.Secrets[m.ID]}
		if err := g.checkCode(p, f, code); err != nil {
			return err
		}
		return p.enrol(ctx, f, requester)
	case m.SelfEnrol:
		return engine.Errorf(engine.Denied,
			"login MFA: this user has no secret for method %s yet: sign in to the web UI to set one up", m.ID)
	}
	return engine.Errorf(engine.Denied, "login MFA: this user has no secret for method %s yet: "+
		"ask an administrator to generate one with identity/mfa/method/totp/admin-generate", m.ID)
}

// useCode checks a code for an existing factor, and records in storage that the code was used.
func (g *Guard) useCode(p Person, f *factor, code string) error {
	if err := g.checkCode(p, f, code); err != nil {
		return err
	}
	return f.save(p.Tx)
}

// checkCode verifies a TOTP code. If the code is valid, checkCode marks it as used in f. A wrong code counts towards the user's
// lockout.
func (g *Guard) checkCode(p Person, f *factor, code string) error {
	m, s := f.method, f.secret
	name := lockout.Name{Namespace: m.Namespace, Accessor: m.ID, Alias: p.Entity.ID}
	limit := lockout.Config{Threshold: int(m.TOTP.MaxAttempts)}
	if g.lockouts.Locked(name, limit) {
		return errTooManyCodes
	}

	step := s.match(code, time.Now())
	if step == 0 {
		if locked, lockedBefore := g.lockouts.CountFailure(name, limit); locked || lockedBefore {
			return errTooManyCodes
		}
		return engine.Errorf(engine.Denied, "login MFA: the code is invalid or has expired")
	}
	if step <= s.LastStep {
		return engine.Errorf(engine.Denied, "login MFA: this code or a later one was already used: wait for the next code")
	}
	if allowed := g.lockouts.Passed(name, limit); !allowed {
		return errTooManyCodes
	}

	s.LastStep = step
	return nil
}

var errTooManyCodes = engine.Errorf(engine.Denied, "login MFA: too many wrong codes: try again in 15 minutes")
