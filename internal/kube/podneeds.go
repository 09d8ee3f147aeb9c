package kube

import (
	"context"
	"net/http"
	"net/url"
	"strings"
)

// The kinds of object that Inspect reads.
const (
	KindPod           = "Pod"
	KindStatefulSet   = "StatefulSet"
	KindClaim         = "PersistentVolumeClaim"
	KindService       = "Service"
	KindPriorityClass = "PriorityClass"
)

// Inspected has the fields of those kinds that decide whether a pod can be recreated.
type Inspected struct {
	Kind     string
	Metadata struct {
		Metadata
		DeletionTimestamp string
	}
	Spec struct {
		// Of a pod:
		PriorityClassName string
		Volumes           []struct{ PersistentVolumeClaim struct{ ClaimName string } }

		// Of a StatefulSet:
		Replicas    int
		ServiceName string
	}
	Status struct{ UpdateRevision string }
}

// Inspect reads an object. It returns nil if the API server says that the object does not exist.
func (c *Client) Inspect(ctx context.Context, kind, namespace, name string) (*Inspected, error) {
	collection := "/namespaces/" + url.PathEscape(namespace) + "/" + strings.ToLower(kind) + "s/"
	switch kind {
	case KindPriorityClass:
		collection = "/apis/scheduling.k8s.io/v1/priorityclasses/"
	case KindStatefulSet:
		collection = "/apis/apps/v1" + collection
	default:
		collection = "/api/v1" + collection
	}

	var object Inspected
	err := c.ask(ctx, question{
		method: http.MethodGet,
		path:   collection + url.PathEscape(name),
		limit:  maxObject,
		what:   "get the " + kind + " " + name,
		role:   "grant this server's service account the verb get on it",
	}, &object)

	switch {
	case hasReason(err, "NotFound"):
		return nil, nil
	case err != nil:
		return nil, err
	case object.Kind != kind:
		return nil, ErrNotKube
	}
	return &object, nil
}

// IsUnauthorized reports whether the API server rejected the client's token.
func IsUnauthorized(err error) bool { return hasReason(err, "Unauthorized") }
