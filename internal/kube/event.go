package kube

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"time"
	"unicode/utf8"
)

// Object is a reference to a Kubernetes object.
type Object struct {
	APIVersion string `json:"apiVersion,omitempty"`
	Kind       string `json:"kind,omitempty"`
	Namespace  string `json:"namespace,omitempty"`
	Name       string `json:"name,omitempty"`
	UID        string `json:"uid,omitempty"`
}

// Warn records a Warning event for an object, which `kubectl describe` shows. A duplicate has no effect while Kubernetes retains the
// first event. component is the event's source. It needs the verb create on events.
func (c *Client) Warn(ctx context.Context, about Object, component, reason, message string) error {
	sum := sha256.Sum256([]byte(about.Kind + about.UID + about.Name + reason + message))
	now := time.Now().UTC().Format(time.RFC3339)
	event := map[string]any{
		"apiVersion":         "v1",
		"kind":               "Event",
		"type":               "Warning",
		"reason":             reason,
		"message":            truncateText(message, 1024),
		"count":              1,
		"firstTimestamp":     now,
		"lastTimestamp":      now,
		"metadata":           map[string]string{"namespace": about.Namespace, "name": component + "." + hex.EncodeToString(sum[:8])},
		"involvedObject":     about,
		"source":             map[string]string{"component": component},
		"reportingComponent": component,
		"reportingInstance":  component,
	}

	var discard json.RawMessage
	err := c.ask(ctx, question{
		method: http.MethodPost,
		path:   "/api/v1/namespaces/" + url.PathEscape(about.Namespace) + "/events",
		body:   event,
		limit:  maxObject,
		what:   "create an Event in " + about.Namespace,
		role:   "this process's service account needs a ClusterRole that allows it to create events",
	}, &discard)
	if errors.Is(err, ErrConflict) {
		return nil
	}
	return err
}

// truncateText truncates text to at most n bytes, at a character boundary.
func truncateText(text string, n int) string {
	if len(text) <= n {
		return text
	}

	end := n - len("…")
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + "…"
}
