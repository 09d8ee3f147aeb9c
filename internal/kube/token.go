package kube

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// BoundPod is the pod that a service account token is bound to.
type BoundPod struct{ Namespace, Name, UID, ServiceAccount string }

// tokenRequest is the part of authentication.k8s.io/v1 TokenRequest that is used.
type tokenRequest struct {
	APIVersion string      `json:"apiVersion"`
	Kind       string      `json:"kind"`
	Spec       tokenSpec   `json:"spec"`
	Status     tokenStatus `json:"status"`
}

type tokenSpec struct {
	Audiences []string  `json:"audiences,omitempty"`
	Seconds   int64     `json:"expirationSeconds,omitempty"`
	Bound     *boundRef `json:"boundObjectRef,omitempty"`
}

type boundRef struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Name       string `json:"name"`
	UID        string `json:"uid"`
}

type tokenStatus struct {
	Token string `json:"token"`
}

// CreateToken creates a service account token that is valid only while the pod exists. The default audience is the API server. It needs
// the verb create on serviceaccounts/token.
func (c *Client) CreateToken(ctx context.Context, pod BoundPod, audience string) (string, error) {
	spec := tokenSpec{Bound: &boundRef{"v1", "Pod", pod.Name, pod.UID}}
	if audience != "" {
		spec.Audiences = []string{audience}
	}

	out, err := c.requestToken(ctx, Account{Namespace: pod.Namespace, Name: pod.ServiceAccount}, spec)
	return out.Status.Token, err
}

// MinTokenTTL is the shortest lifetime that Kubernetes gives a token.
const MinTokenTTL = 10 * time.Minute

// CreateAccountToken creates a token that is valid until it expires or its service account is deleted. granted is its lifetime, which
// the API server may have shortened. It needs the verb create on serviceaccounts/token.
func (c *Client) CreateAccountToken(
	ctx context.Context, account Account, ttl time.Duration, audiences []string,
) (token string, granted time.Duration, err error) {
	requestedSeconds := int64(ttl / time.Second)
	out, err := c.requestToken(ctx, account, tokenSpec{Audiences: audiences, Seconds: requestedSeconds})

	granted = ttl
	wasShortened := out.Spec.Seconds > 0 && out.Spec.Seconds < requestedSeconds
	if wasShortened {
		granted = time.Duration(out.Spec.Seconds) * time.Second
	}
	return out.Status.Token, granted, err
}

func (c *Client) requestToken(ctx context.Context, account Account, spec tokenSpec) (tokenRequest, error) {
	var out tokenRequest
	err := c.ask(ctx, question{
		method: http.MethodPost,
		body:   tokenRequest{APIVersion: "authentication.k8s.io/v1", Kind: "TokenRequest", Spec: spec},
		limit:  maxReview,
		path:   "/api/v1/namespaces/" + url.PathEscape(account.Namespace) + "/serviceaccounts/" + url.PathEscape(account.Name) + "/token",
		what:   "create a token for the service account " + account.Namespace + "/" + account.Name,
		role:   "the service account that requests the token needs a ClusterRole with the verb create on serviceaccounts/token",
	}, &out)
	if err != nil {
		return out, err
	}

	if out.Status.Token == "" {
		return out, ErrNotKube
	}
	return out, nil
}
