package kubernetes

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/usertext"
)

const reviewTimeout = kube.Timeout // of a whole TokenReview

// client asks the API server of one version of the configuration.
type client struct {
	version uint64
	*kube.Client
	getsPodToken bool
}

// review asks the API server whose token jwt is. Logins with the same token at
// the same time share one question; no answer is kept.
func (m *Method) review(ctx context.Context, conf *config, version uint64, jwt, audience string) (account, error) {
	sum := sha256.Sum256([]byte(jwt))
	key := fmt.Sprintf("%x %d %s", sum, version, audience)
	// The question outlives a caller who gives up: others may wait for it.
	shared := context.WithoutCancel(ctx)
	answer := m.reviews.DoChan(key, func() (any, error) {
		ctx, cancel := context.WithTimeout(shared, m.timeout)
		defer cancel()
		return m.ask(ctx, conf, version, jwt, audience)
	})
	select {
	case a := <-answer:
		if a.Err != nil {
			return account{}, a.Err
		}
		return a.Val.(account), nil
	case <-ctx.Done():
		return account{}, context.Cause(ctx)
	}
}

// ask sends one TokenReview and judges the answer.
func (m *Method) ask(ctx context.Context, conf *config, version uint64, jwt, audience string) (account, error) {
	c := m.clientFor(conf, version)
	reviewer, whose, err := m.reviewer(c, conf, jwt)
	if err != nil {
		return account{}, err
	}
	var audiences []string
	if audience != "" {
		audiences = []string{audience}
	}
	review, err := c.ReviewToken(ctx, string(reviewer), jwt, audiences...)
	if err != nil {
		return account{}, m.explain(conf.Host, whose, err)
	}
	return judge(review, jwt, audience)
}

// judge takes the service account from the status, if it is one.
func judge(s kube.Review, jwt, audience string) (account, error) {
	if !s.Authenticated || s.Error != "" {
		text := "service account unauthorized: Kubernetes rejected the token; log in with a fresh one"
		if s.Error != "" && !strings.Contains(s.Error, jwt) {
			text = strings.ToValidUTF8(s.Error[:min(len(s.Error), 300)], "")
		}
		return account{}, engine.Errorf(engine.Denied, "lookup failed: %s", text)
	}
	// An API server that knows nothing of audiences would have passed a token
	// made for somebody else.
	if audience != "" && !slices.Contains(s.Audiences, audience) {
		return account{}, engine.Errorf(engine.Denied, "lookup failed: the API server did not confirm that the token has the role's audience %q", audience)
	}
	a, err := kube.ParseUsername(s.User.Username)
	if err != nil || s.User.UID == "" {
		return account{}, engine.Errorf(engine.Denied, "lookup failed: the token does not belong to a service account")
	}
	return account{a.Namespace, a.Name, s.User.UID}, nil
}

// whose says which token asks for the review.
type whose int

const (
	configured whose = iota
	podsOwn
	callers
)

// String names the token in errors.
func (w whose) String() string {
	return [...]string{
		configured: "token_reviewer_jwt",
		podsOwn:    "the token of the server's own pod",
		callers:    "the login jwt (used as the reviewer token, because none is configured)",
	}[w]
}

// blame is the kind of error to return if the API server refuses the token.
func (w whose) blame() engine.Kind {
	if w == callers {
		return engine.Denied
	}
	return engine.Upstream
}

// reviewer selects the token that creates the TokenReview: the configured one, or else the pod's, or else the caller's.
// The pod's token replaces a configured one of the same account that expires, because Kubernetes renews only the pod's.
func (m *Method) reviewer(c *client, conf *config, jwt string) (engine.Secret, whose, error) {
	own, err := m.ownToken(c)
	switch {
	case conf.ReviewerJWT != "" && !conf.prefersPodToken.Get(string(own), nil, func() bool { return outlives(own, conf.ReviewerJWT) }):
		return conf.ReviewerJWT, configured, nil
	case own != "":
		return own, podsOwn, nil
	case err != nil:
		return "", 0, err
	}
	return engine.Secret(jwt), callers, nil
}

// ownToken returns the pod's token, or "" if there is none or c must not send it.
func (m *Method) ownToken(c *client) (engine.Secret, error) {
	if !c.getsPodToken {
		return "", nil
	}
	b, err := os.ReadFile(m.pod.TokenFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("kubernetes: read the pod's token: %w", err)
	}
	return engine.Secret(strings.TrimSpace(string(b))), nil
}

// outlives is whether other ends and own is of the same account of the same
// cluster. Neither is verified: own is the server's, and other a part of its
// configuration.
func outlives(own, other engine.Secret) bool {
	a, err := parseClaims(string(own))
	if err != nil {
		return false
	}
	b, err := parseClaims(string(other))
	return err == nil && b.Expiry != nil && a.Subject != "" && a.Subject == b.Subject && a.Issuer == b.Issuer
}

// clientFor returns the client of this configuration. It makes a new one when
// that has changed; the client itself sees to it when the pod's CA has.
func (m *Method) clientFor(conf *config, version uint64) *client {
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.client; c != nil && c.version == version {
		return c
	}
	if m.client != nil {
		m.client.Close()
	}
	m.client = m.newClient(conf, version)
	return m.client
}

func (m *Method) newClient(conf *config, version uint64) *client {
	if own, ok := m.ownCluster(conf); ok && m.tenant {
		return &client{version: version, Client: kube.New(own), getsPodToken: true}
	}

	configured := kube.Config{URL: conf.Host, CA: m.authority(conf), RoundTrip: m.roundTrip}
	return &client{version: version, Client: kube.New(configured), getsPodToken: !conf.DisableLocal && !m.tenant}
}

// authority returns the configured CA, or else the pod's, or else nothing for the system's. For the pod's own API server,
// it always includes the pod's CA: the configured copy is outdated after a restore to a new Kubernetes cluster.
func (m *Method) authority(conf *config) func() ([]byte, error) {
	own := conf.Host == m.pod.Host() || ownAPIServer.MatchString(conf.Host)
	ca := usertext.PEM(conf.CACert)
	return func() ([]byte, error) {
		if conf.DisableLocal || conf.CACert != "" && !own {
			return ca, nil
		}
		b, err := os.ReadFile(m.pod.CAFile)
		if conf.CACert != "" {
			return slices.Concat(ca, []byte("\n"), b), nil
		}
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		return b, err
	}
}

var ownAPIServer = regexp.MustCompile(`^https://kubernetes(\.default(\.svc(\.cluster\.local)?)?)?(:443)?/?$`)

// explain turns an error of package kube into one that says what to mend in the
// method's configuration.
func (m *Method) explain(host string, w whose, err error) error {
	if refused, ok := errors.AsType[*kube.StatusError](err); ok {
		return judgeStatus(host, refused.Status, w)
	}
	switch {
	case errors.Is(err, kube.ErrURL):
		return engine.Errorf(engine.Upstream, "lookup failed: kubernetes_host is not a URL; correct it in the auth method's config")
	case errors.Is(err, kube.ErrNoCA):
		return engine.Errorf(engine.Upstream, "lookup failed: the pod's CA file %s contains no certificate; set kubernetes_ca_cert", m.pod.CAFile)
	case errors.Is(err, kube.ErrNotKube):
		return &engine.Error{Kind: engine.Upstream, Err: err,
			Text: "lookup failed: " + host + " did not return a TokenReview; check that kubernetes_host is a Kubernetes API server"}
	}
	if wrong, ok := errors.AsType[x509.HostnameError](err); ok && m.tenant && w == podsOwn {
		return engine.Errorf(engine.Upstream, "lookup failed: the certificate of %s lacks the name %s, so it does not get the pod's token; "+
			"omit kubernetes_host, or set token_reviewer_jwt", host, wrong.Host)
	}
	if _, ours := errors.AsType[*fs.PathError](err); ours {
		return err
	}
	return &engine.Error{Kind: engine.Upstream, Err: err, Text: "lookup failed: " + kube.Unreachable(host, err)}
}

// judgeStatus turns an HTTP status into an error that says what to mend.
func judgeStatus(host string, status int, w whose) error {
	subject, kind := w.String(), w.blame()
	switch {
	case status == http.StatusUnauthorized && w == callers:
		return engine.Errorf(kind, "permission denied: %s does not accept %s; the token may be invalid, expired, or for another audience", host, subject)
	case status == http.StatusUnauthorized:
		return engine.Errorf(kind, "lookup failed: %s does not accept %s; the token may have expired or belong to another cluster. Write the config with a valid token_reviewer_jwt, or omit that field if this server runs in that cluster", host, subject)
	case status == http.StatusForbidden:
		return engine.Errorf(kind, "lookup failed: %s does not let %s create TokenReviews; bind the cluster role system:auth-delegator to that token's service account", host, subject)
	case status/100 == 3:
		return engine.Errorf(engine.Upstream, "lookup failed: %s returned a redirect (status %d), which this server does not follow; set kubernetes_host to the API server itself", host, status)
	}
	return engine.Errorf(engine.Upstream, "lookup failed: %s returned status %d; check that kubernetes_host is a Kubernetes API server and that it is healthy", host, status)
}
