// Package agenttest provides a fake server that sends faulty responses, to check that clients do not retry in a tight loop. The
// server is an http.RoundTripper that needs no network, so tests can run it for hours of synctest time.
package agenttest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// Duration is how long a test should run a client while the server injects a Fault. The Fault's MaxLogins and MaxSecrets
// are totals for this period.
const Duration = 10 * time.Minute

// Response returns the status and body for one request. A string is sent as it is, anything else as JSON.
type Response func() (status int, body any)

// Fault is one kind of bad server behaviour. If one of the Response fields is nil, the server responds normally to that kind of
// request.
type Fault struct {
	Name                 string
	Login, Secret, Renew Response // Renew is also the response to token lookups
	Write                bool     // the secret is requested with a PUT
	Certificate          bool     // the secret is a certificate

	MaxLogins, MaxSecrets int // the most requests of each kind that a client may send; 0 is treated as 1
}

type object = map[string]any

func fixed(status int, body any) Response { return func() (int, any) { return status, body } }

func token(ttl int64, renewable bool) Response {
	return func() (int, any) {
		return http.StatusOK, object{"auth": object{"client_token": rand.Text(), "lease_duration": ttl, "renewable": renewable}}
	}
}

// Lease returns a response with new credentials and a lease of ttl seconds.
func Lease(ttl int64, renewable bool) Response {
	return func() (int, any) {
		return http.StatusOK, object{
			"lease_id":       rand.Text(),
			"lease_duration": ttl,
			"renewable":      renewable,
			"data":           object{"password": rand.Text()},
		}
	}
}

// Certificate returns a response with a new certificate, whose validity period is given relative to now.
func Certificate(notBefore, notAfter time.Duration) Response {
	return func() (int, any) {
		public, private, _ := ed25519.GenerateKey(nil) // crypto/rand does not fail
		template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(notBefore), NotAfter: time.Now().Add(notAfter)}
		der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		if err != nil {
			panic(err)
		}

		key, _ := x509.MarshalPKCS8PrivateKey(private) // cannot fail for Ed25519
		return http.StatusOK, object{"data": object{
			"certificate":   string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
			"private_key":   string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
			"serial_number": rand.Text(),
			"expiration":    template.NotAfter.Unix(),
		}}
	}
}

// Leased adds a lease of ttl seconds to a certificate.
func Leased(certificate Response, ttl int64) Response {
	return func() (int, any) {
		status, body := certificate()
		return status, object{"lease_id": rand.Text(), "lease_duration": ttl, "data": body.(object)["data"]}
	}
}

// Faults returns the standard list of faults. The agent, CSI and operator tests all use this list.
func Faults() []Fault {
	const (
		throttled = 16 // maximum requests for a secret within Duration, if the client is throttled
		logins    = 65 // maximum logins within Duration, given that the Kubernetes operator may replace an expired token every ten seconds
		retries   = 90 // maximum attempts within Duration, given that a client's backoff may stop growing at ten seconds
	)

	denied := fixed(403, `{"errors":["permission denied","invalid token"]}`)
	broken := fixed(500, `{"errors":["internal error"]}`)
	empty := fixed(204, "")
	malformed := fixed(200, `{"data":`)
	certificate := func(name string, r Response, limit int) Fault {
		return Fault{Name: "certificate " + name, Secret: r, Write: true, Certificate: true, MaxSecrets: limit}
	}

	return []Fault{
		certificate("backdated by a day", Certificate(-24*time.Hour, 2*time.Hour), 1),
		certificate("not yet valid", Certificate(time.Hour, 2*time.Hour), 1),
		certificate("already expired", Certificate(-2*time.Hour, -time.Hour), throttled),
		certificate("with a TTL of zero", Certificate(0, 0), throttled),
		certificate("with a TTL of one second", Certificate(-30*time.Second, time.Second), throttled),
		certificate("that ends before it begins", Certificate(time.Hour, -time.Hour), throttled),
		certificate("that is not PEM", fixed(200, `{"data":{"certificate":"x"}}`), throttled),
		certificate("with a lease of one second", Leased(Certificate(0, time.Hour), 1), throttled),
		{
			Name: "leased certificate with a token of one second", Secret: Leased(Certificate(0, time.Hour), 3600), Login: token(1, false),
			Write: true, Certificate: true, MaxLogins: logins, MaxSecrets: logins,
		},
		{Name: "lease of zero", Secret: Lease(0, false)},
		{Name: "lease of one second", Secret: Lease(1, false), MaxSecrets: throttled},
		{Name: "negative lease", Secret: Lease(-1, true)},
		{Name: "lease that overflows", Secret: Lease(math.MaxInt64/int64(time.Second)+2, true)},
		{Name: "lease renewed for zero", Secret: Lease(1, true), Renew: Lease(0, true), MaxSecrets: throttled},
		{Name: "lease renewal denied", Secret: Lease(1, true), Renew: fixed(400, `{"errors":["no"]}`), MaxSecrets: throttled},
		{Name: "lease renewal empty", Secret: Lease(1, true), Renew: empty, MaxSecrets: throttled},
		{Name: "secret empty", Secret: empty, Write: true, MaxSecrets: retries},
		{Name: "secret malformed", Secret: malformed, MaxSecrets: retries},
		{Name: "secret fails", Secret: broken, MaxSecrets: retries},
		{Name: "every token rejected", Secret: denied, Renew: denied, Write: true, MaxLogins: logins, MaxSecrets: 2 * retries},
		{Name: "token of zero", Login: token(0, true)},
		{Name: "token of one second", Login: token(1, false), MaxLogins: logins, MaxSecrets: logins},
		{Name: "token that overflows", Login: token(math.MaxInt64/int64(time.Second), true)},
		{Name: "token renewed for zero", Login: token(1, true), Renew: token(0, true), MaxLogins: logins, MaxSecrets: logins},
		{Name: "token renewal empty", Login: token(1, true), Renew: empty, MaxLogins: logins, MaxSecrets: logins},
		{Name: "login empty", Login: empty, MaxLogins: retries},
		{Name: "login malformed", Login: malformed, MaxLogins: retries},
		{Name: "login denied", Login: denied, MaxLogins: retries},
		{Name: "login fails", Login: broken, MaxLogins: retries},
	}
}

// Server misbehaves as its Fault describes, and counts requests.
type Server struct {
	Fault

	mu                        sync.Mutex
	logins, secrets, renewals int
}

// maxRequests is the number of requests after which the server hangs. Without this limit, a client that loops without pausing would
// keep synctest's clock from advancing.
const maxRequests = 3000

// RoundTrip implements http.RoundTripper.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	response := w.Result()
	response.Request = r
	return response, r.Context().Err()
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var respond Response
	healthy := Lease(24*3600, true)
	count := new(int) // for requests that Counts does not report
	switch path := r.URL.Path; {
	case strings.HasSuffix(path, "/login"):
		respond = s.Login
		healthy = token(24*3600, true)
		count = &s.logins
	case strings.HasSuffix(path, "/seal-status"):
		healthy = fixed(200, `{"initialized":true}`)
	case strings.Contains(path, "/renew"), strings.HasSuffix(path, "/lookup-self"):
		respond = s.Renew
		count = &s.renewals
	case strings.HasPrefix(path, "/v1/sys/"), strings.HasPrefix(path, "/v1/auth/"), strings.Contains(path, "/cert/"):
		healthy = fixed(404, `{"errors":[]}`)
	default:
		respond = s.Secret
		count = &s.secrets
	}
	if respond == nil {
		respond = healthy
	}

	s.mu.Lock()
	*count++
	hang := *count > maxRequests
	s.mu.Unlock()
	if hang {
		timing.Sleep(r.Context(), Duration)
		return
	}

	status, body := respond()
	w.WriteHeader(status)
	if text, ok := body.(string); ok {
		fmt.Fprint(w, text)
		return
	}
	_ = json.NewEncoder(w).Encode(body)
}

// Counts returns the number of requests received so far.
func (s *Server) Counts() (logins, secrets, renewals int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.logins, s.secrets, s.renewals
}

// Check fails the test if the client exceeded the limits of the Fault. If the Fault allows retries, Check also requires the
// client to retry.
func (s *Server) Check(t testing.TB) {
	t.Helper()
	logins, secrets, renewals := s.Counts()
	const withRetry = 2 // the fewest requests that show a retry

	maxLogins := max(s.MaxLogins, 1)
	minLogins := min(maxLogins, withRetry)
	if logins < minLogins || logins > maxLogins {
		t.Errorf("%d logins, want %d to %d", logins, minLogins, maxLogins)
	}

	maxSecrets := max(s.MaxSecrets, 1)
	minSecrets := min(maxSecrets, withRetry)
	if s.Login != nil { // the client may never get a token
		minSecrets = 0
	}
	if secrets < minSecrets || secrets > maxSecrets {
		t.Errorf("%d requests for the secret, want %d to %d", secrets, minSecrets, maxSecrets)
	}

	if limit := int(Duration / time.Second); renewals > limit {
		t.Errorf("%d renewals and lookups, want at most %d", renewals, limit)
	}
}
