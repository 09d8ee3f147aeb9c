package pki

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/egress"
)

const (
	validationTimeout = 5 * time.Second // for one validation attempt
	maxChallengeBody  = 1 << 10         // maximum number of bytes to read from an http-01 response
	maxRedirects      = 5
	maxAddresses      = 4 // maximum number of IP addresses to try for one host name
	challengePath     = "/.well-known/acme-challenge/"
	alpnProtocol      = "acme-tls/1" // RFC 8737
)

// validator checks whether a client controls a name. Anyone can trigger a check, so the validator's connections are
// restricted. It uses only ports 80 and 443, the challenge's URL path, and the addresses that addressFilter allows. The client
// learns only whether the check succeeded and which step failed. It never sees the host's response.
type validator struct {
	connect  func(ctx context.Context, to netip.AddrPort) (net.Conn, error)
	resolver func(server string) resolver
}

// resolver is the part of net.Resolver that challenges use.
type resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
	LookupTXT(ctx context.Context, name string) ([]string, error)
}

func newValidator() validator {
	return validator{
		resolver: newResolver,
		connect: func(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
			return (&egress.Dialer{Timeout: validationTimeout / 3}).DialContext(ctx, "tcp", to.String())
		},
	}
}

// validate returns nil if the challenge that the client chose is fulfilled. keyAuth is the expected key authorization.
func (v validator) validate(ctx context.Context, settings *acmeConfig, authz *authorization, keyAuth string) *problem {
	if err := egress.Check(ctx); err != nil {
		return problemf(serverInternal, "%v", err)
	}

	ctx, cancel := context.WithTimeout(ctx, validationTimeout)
	defer cancel()

	filter, err := settings.addressFilter()
	if err != nil {
		return problemf(serverInternal, "config/acme has an invalid IP range")
	}

	s := challengeHost{name: authz.Value, resolver: v.resolver(settings.Resolver), filter: filter, connect: v.connect}
	switch authz.ChallengeType {
	case challengeHTTP:
		return s.validateHTTP(ctx, authz.Token, keyAuth)
	case challengeTLS:
		return s.validateTLS(ctx, keyAuth)
	}
	return s.validateDNS(ctx, keyAuth)
}

// newResolver returns the system resolver if server is empty.
func newResolver(server string) resolver {
	if server == "" {
		return net.DefaultResolver
	}
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		address, err := resolverAddress(server)
		if err != nil {
			return nil, err
		}
		return egress.Dial(ctx, network, address)
	}}
}

// challengeHost is the host that a challenge validates, and the means to reach it.
type challengeHost struct {
	name     string
	resolver resolver
	filter   addressFilter
	connect  func(ctx context.Context, to netip.AddrPort) (net.Conn, error)
}

var errNoAllowedAddress = errors.New("the host does not resolve to an IP address that this server may connect to")

func (s *challengeHost) lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	if host == "localhost" { // always loopback (RFC 6761, 6.3); the lookup below adds a final dot, so it would miss the /etc/hosts entry
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}, nil
	}

	// Without the final dot, the resolver would try its search domains. With the search domain corp.test, the owner of
	// bank.com.corp.test could then pass a challenge for bank.com.
	return s.resolver.LookupNetIP(ctx, "ip", strings.TrimSuffix(host, ".")+".")
}

// dial opens every connection of a challenge, including those after a redirect. It connects to the same IP address that the filter
// approved, so a second DNS response cannot bypass the filter.
func (s *challengeHost) dial(ctx context.Context, _, address string) (net.Conn, error) {
	host, portString, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(portString, 10, 16)
	if err != nil {
		return nil, err
	}

	found, err := s.lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(ip netip.Addr) bool { return !s.filter.allows(ip) })

	lastErr := errNoAllowedAddress
	for _, ip := range found[:min(len(found), maxAddresses)] {
		c, err := s.connect(ctx, netip.AddrPortFrom(ip.Unmap(), uint16(port)))
		if err == nil {
			return c, nil
		}
		lastErr = err
	}
	return nil, lastErr
}

// connectionProblem explains why the host could not be reached. Any ACME client can see the explanation, so the text must not
// reveal details about the host.
func (s *challengeHost) connectionProblem(err error, port string) *problem {
	if e, ok := errors.AsType[*net.DNSError](err); ok && !e.IsTimeout {
		return problemf(dnsProblem, "the DNS lookup of %s failed", s.name)
	}
	if errors.Is(err, errNoAllowedAddress) {
		return problemf(connectionFailed, "%s does not resolve to an address that this server may connect to: "+
			"ask the server's operator about %s and %s in config/acme", s.name, permittedRanges, excludedRanges)
	}
	return problemf(connectionFailed, "%s did not return a valid challenge response on port %s", s.name, port)
}

// validateHTTP validates an http-01 challenge (RFC 8555, 8.3).
func (s *challengeHost) validateHTTP(ctx context.Context, token, keyAuth string) *problem {
	client := &http.Client{
		// TLS certificates are not verified. A site that redirects to HTTPS often serves the certificate that is being renewed,
		// and that certificate may have expired. The key authorization in the response body proves control of the host.
		Transport: &http.Transport{
			DialContext:            s.dial,
			DisableKeepAlives:      true,
			MaxResponseHeaderBytes: 16 << 10,
			TLSClientConfig:        &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12},
		},
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			if len(via) > maxRedirects || !redirectAllowed(req.URL, token) {
				return errors.New("the redirect is not allowed")
			}
			return nil
		},
	}

	host := s.name
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	challengeURL := url.URL{Scheme: "http", Host: host, Path: challengePath + token}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, challengeURL.String(), nil)
	if err != nil {
		return problemf(serverInternal, "failed to build the challenge URL")
	}
	req.Header.Set("User-Agent", "Strongroom ACME")

	resp, err := client.Do(req)
	if err != nil {
		return s.connectionProblem(err, "80")
	}
	defer resp.Body.Close()

	got, err := io.ReadAll(io.LimitReader(resp.Body, maxChallengeBody))
	if err != nil || resp.StatusCode != http.StatusOK {
		return s.connectionProblem(err, "80")
	}
	if !hmac.Equal([]byte(strings.TrimRight(string(got), " \t\r\n")), []byte(keyAuth)) {
		return problemf(incorrectResponse, "the response from http://%s%s is not the key authorization for this challenge",
			host, challengePath+token)
	}
	return nil
}

// redirectAllowed reports whether a redirect keeps the challenge's path and uses port 80 for HTTP or port 443 for HTTPS.
func redirectAllowed(u *url.URL, token string) bool {
	port, known := map[string]string{"http": "80", "https": "443"}[u.Scheme]
	isStandardPort := u.Port() == "" || u.Port() == port
	isChallengePath := u.Path == challengePath+token && u.RawQuery == ""
	return known && isStandardPort && isChallengePath && u.User == nil
}

// validateDNS validates a dns-01 challenge by looking up its TXT record (RFC 8555, 8.4).
func (s *challengeHost) validateDNS(ctx context.Context, keyAuth string) *problem {
	name := "_acme-challenge." + strings.TrimSuffix(s.name, ".")
	found, err := s.resolver.LookupTXT(ctx, name+".")
	if err != nil {
		return problemf(dnsProblem, "no TXT record was found at %s", name)
	}

	sum := sha256.Sum256([]byte(keyAuth))
	for _, text := range found {
		if hmac.Equal([]byte(text), []byte(base64.RawURLEncoding.EncodeToString(sum[:]))) {
			return nil
		}
	}
	return problemf(incorrectResponse, "no TXT record at %s matches this challenge", name)
}

// validateTLS validates a tls-alpn-01 challenge by checking the host's certificate (RFC 8737).
func (s *challengeHost) validateTLS(ctx context.Context, keyAuth string) *problem {
	raw, err := s.dial(ctx, "tcp", net.JoinHostPort(s.name, "443"))
	if err != nil {
		return s.connectionProblem(err, "443")
	}
	defer raw.Close()

	// The certificate is self-signed, so its chain is not verified. Only the key authorization in the certificate matters.
	c := tls.Client(raw, &tls.Config{
		ServerName:         s.name,
		NextProtos:         []string{alpnProtocol},
		InsecureSkipVerify: true,
		MinVersion:         tls.VersionTLS12,
	})
	if err := c.HandshakeContext(ctx); err != nil {
		return problemf(tlsProblem, "%s did not complete a %s handshake on port 443", s.name, alpnProtocol)
	}

	state := c.ConnectionState()
	negotiated := state.NegotiatedProtocol == alpnProtocol && len(state.PeerCertificates) > 0
	if !negotiated || !isChallengeCertificate(state.PeerCertificates[0], s.name, keyAuth) {
		return problemf(incorrectResponse, "the certificate of %s on port 443 does not match this challenge", s.name)
	}
	return nil
}

// isChallengeCertificate reports whether cert has the given name as its only SAN and contains the hash of the key authorization.
func isChallengeCertificate(cert *x509.Certificate, name, keyAuth string) bool {
	hasOtherSANs := len(cert.IPAddresses)+len(cert.EmailAddresses)+len(cert.URIs) > 0
	if len(cert.DNSNames) != 1 || !strings.EqualFold(cert.DNSNames[0], name) || hasOtherSANs {
		return false
	}

	sum := sha256.Sum256([]byte(keyAuth))
	oidACMEIdentifier := asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 1, 31}
	for _, e := range cert.Extensions {
		if e.Critical && e.Id.Equal(oidACMEIdentifier) {
			var got []byte
			rest, err := asn1.Unmarshal(e.Value, &got)
			return err == nil && len(rest) == 0 && hmac.Equal(got, sum[:])
		}
	}
	return false
}
