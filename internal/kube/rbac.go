package kube

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
)

// The kinds of object that a Ref names.
const (
	ServiceAccount     = "ServiceAccount"
	Role               = "Role"
	ClusterRole        = "ClusterRole"
	RoleBinding        = "RoleBinding"
	ClusterRoleBinding = "ClusterRoleBinding"
)

// Ref names a service account, a role or a binding. A cluster-scoped object has no namespace.
type Ref struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
}

// NewRef names an object of that kind. It drops the namespace if the kind is cluster-scoped.
func NewRef(kind, namespace, name string) Ref {
	if kind == ClusterRole || kind == ClusterRoleBinding {
		namespace = ""
	}
	return Ref{kind, namespace, name}
}

func (r Ref) String() string { return r.Kind + " " + strings.TrimPrefix(r.Namespace+"/"+r.Name, "/") }

func (r Ref) APIVersion() string {
	if r.Kind == ServiceAccount {
		return "v1"
	}
	return "rbac.authorization.k8s.io/v1"
}

// request builds an API request for the object. verb is the RBAC verb, for error messages.
func (r Ref) request(method, verb string) question {
	resource := strings.ToLower(r.Kind) + "s"

	path := "/apis/" + r.APIVersion()
	if r.Kind == ServiceAccount {
		path = "/api/v1"
	}
	if r.Namespace != "" {
		path += "/namespaces/" + url.PathEscape(r.Namespace)
	}
	path += "/" + url.PathEscape(resource)
	if method != http.MethodPost {
		path += "/" + url.PathEscape(r.Name)
	}

	return question{
		method: method,
		path:   path,
		limit:  maxObject,
		what:   verb + " the " + r.String(),
		role:   "grant this server's service account the verb " + verb + " on " + resource,
	}
}

// Metadata is the part of ObjectMeta that is used.
type Metadata struct {
	Name        string            `json:"name"`
	UID         string            `json:"uid,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
	Owners      []Object          `json:"ownerReferences,omitempty"`
}

// Manifest is the content of a new service account, role or binding.
type Manifest struct {
	Metadata Metadata `json:"metadata"`
	Rules    []*Rule  `json:"rules,omitempty"`
	RoleRef  *Ref     `json:"roleRef,omitempty"`
	Subjects []Ref    `json:"subjects,omitempty"`
}

// Create creates an object and returns its UID, or ErrConflict if the name is taken. It asks the API server to give up after Timeout.
func (c *Client) Create(ctx context.Context, ref Ref, m Manifest) (uid string, err error) {
	m.Metadata.Name = ref.Name
	q := ref.request(http.MethodPost, "create")
	q.body = m
	q.once = true
	q.query = url.Values{"timeout": {Timeout.String()}}

	got, err := askMetadata(ctx, c, ref, q)
	if err != nil {
		return "", err
	}
	return got.UID, nil
}

// Get returns the metadata of an object, or nil if the API server says that it does not exist.
func (c *Client) Get(ctx context.Context, ref Ref) (*Metadata, error) {
	got, err := askMetadata(ctx, c, ref, ref.request(http.MethodGet, "get"))
	if hasReason(err, "NotFound") {
		return nil, nil
	}
	return got, err
}

// Delete deletes the object with that UID. It succeeds if the object is already gone, even if its name has been reused.
func (c *Client) Delete(ctx context.Context, ref Ref, uid string) error {
	q := ref.request(http.MethodDelete, "delete")
	q.body = map[string]any{"preconditions": map[string]string{"uid": uid}}

	var discard json.RawMessage
	err := c.ask(ctx, q, &discard)
	if hasReason(err, "NotFound") || hasReason(err, "Conflict") {
		return nil
	}
	return err
}

func askMetadata(ctx context.Context, c *Client, ref Ref, q question) (*Metadata, error) {
	var out struct {
		Kind     string
		Metadata Metadata
	}
	if err := c.ask(ctx, q, &out); err != nil {
		return nil, err
	}

	if out.Kind != ref.Kind || out.Metadata.Name != ref.Name || out.Metadata.UID == "" {
		return nil, ErrNotKube
	}
	return &out.Metadata, nil
}

// hasReason reports whether Kubernetes itself gave that reason. A proxy's 404 does not prove that an object is gone.
func hasReason(err error, reason string) bool {
	e, ok := errors.AsType[*StatusError](err)
	return ok && e.Reason == reason
}
