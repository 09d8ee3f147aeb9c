package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

const strategicMerge = "application/strategic-merge-patch+json"

// webhooks is the part of admissionregistration.k8s.io/v1 MutatingWebhookConfiguration that is used.
type webhooks struct {
	Webhooks []webhook `json:"webhooks"`
}

type webhook struct {
	Name         string `json:"name"`
	ClientConfig struct {
		CABundle []byte `json:"caBundle"`
	} `json:"clientConfig"`
}

// SetWebhookCA sets the PEM CA bundle of every webhook in a MutatingWebhookConfiguration, and reports whether that changed anything. It
// may return ErrNotFound. It needs the verbs get and patch on mutatingwebhookconfigurations.
func (c *Client) SetWebhookCA(ctx context.Context, name string, bundle []byte) (changed bool, err error) {
	q := question{
		method: http.MethodGet,
		path:   "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/" + url.PathEscape(name),
		limit:  maxObject,
		what:   "read the MutatingWebhookConfiguration " + name,
		role:   "give the injector's service account a ClusterRole with the verbs get and patch on that MutatingWebhookConfiguration",
	}
	var config webhooks
	if err := c.ask(ctx, q, &config); err != nil {
		return false, err
	}

	for i, hook := range config.Webhooks {
		changed = changed || !bytes.Equal(hook.ClientConfig.CABundle, bundle)
		config.Webhooks[i].ClientConfig.CABundle = bundle
	}
	if !changed {
		return false, nil
	}

	q.method = http.MethodPatch
	q.body = config
	q.kind = strategicMerge
	q.what = "patch the MutatingWebhookConfiguration " + name
	var discard json.RawMessage
	return true, c.ask(ctx, q, &discard)
}

// Version returns the API server's version, such as 1 and 33.
func (c *Client) Version(ctx context.Context) (major, minor int, err error) {
	var v struct{ Major, Minor string }
	err = c.ask(ctx, question{
		method: http.MethodGet,
		path:   "/version",
		limit:  maxObject,
		what:   "read the Kubernetes version",
		role:   "allow the injector's service account to read /version",
	}, &v)
	if err != nil {
		return 0, 0, err
	}

	major, majorErr := strconv.Atoi(v.Major)
	minor, minorErr := strconv.Atoi(strings.TrimRight(v.Minor, "+")) // some providers append "+"
	if majorErr != nil || minorErr != nil {
		return 0, 0, fmt.Errorf("%w: the reported version is %q.%q", ErrNotKube, v.Major, v.Minor)
	}
	return major, minor, nil
}
