package kube

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/usertext"
)

// CheckSettings validates a mount's kubernetes_host, kubernetes_ca_cert and token. tokenParam names the token in errors.
func CheckSettings(host, ca, token, tokenParam string) error {
	u, err := url.Parse(host)
	if err != nil || !isBaseURL(u) {
		return errors.New(`kubernetes_host must be the URL of the API server, ` +
			`such as "https://kubernetes.default.svc" or "https://10.0.0.1:6443"`)
	}
	if u.User != nil {
		return fmt.Errorf("kubernetes_host must not contain a user name or password; "+
			"requests to the API server authenticate with %s", tokenParam)
	}

	if ca != "" {
		if _, err := usertext.Certificates(ca, usertext.Servers); err != nil {
			return fmt.Errorf("kubernetes_ca_cert: %w; provide the whole PEM file, such as kubernetes_ca_cert=@ca.crt", err)
		}
	}

	if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return fmt.Errorf("%s contains spaces, control characters or non-ASCII characters; provide only the token, on one line", tokenParam)
	}
	return nil
}

func isBaseURL(u *url.URL) bool {
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	return isHTTP && u.Host != "" && u.RawQuery == "" && u.Fragment == ""
}

// Unreachable returns an error message for a request to host that got no response. It names the mount setting to check.
func Unreachable(host string, err error) string {
	if ue, ok := errors.AsType[*url.Error](err); ok {
		err = ue.Err
	}

	hint := "check kubernetes_host. Also check that the network lets this server reach that address"
	_, unknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	_, invalidCert := errors.AsType[x509.CertificateInvalidError](err)
	_, wrongName := errors.AsType[x509.HostnameError](err)
	if unknownCA || invalidCert || wrongName {
		hint = "check kubernetes_ca_cert. Also check that kubernetes_host matches a name or address in the API server's certificate"
	}
	if unknownCA {
		hint += ". If you restored a snapshot on a new Kubernetes cluster, write this mount's config again"
	}

	cause := err.Error()
	if errors.Is(err, context.DeadlineExceeded) {
		cause = "the request timed out"
	}
	return fmt.Sprintf("cannot query the Kubernetes API server at %s: %s; %s", host, cause, hint)
}
