// Package pod parses the pod information that Kubernetes passes to a CSI driver with each volume.
package pod

import (
	"encoding/json"
	"errors"
	"sync"

	"github.com/strongroom/strongroom/internal/kube"
)

// prefix is the common prefix of the attributes that Kubernetes adds (https://kubernetes-csi.github.io/docs/pod-info.html).
const prefix = "csi.storage.k8s.io/"

// TokensAttribute is the attribute that holds the pod's service account tokens.
const TokensAttribute = prefix + "serviceAccount.tokens"

// FromAttributes returns the pod that the volume attributes describe.
func FromAttributes(attributes map[string]string) (kube.BoundPod, error) {
	p := kube.BoundPod{
		Namespace:      attributes[prefix+"pod.namespace"],
		Name:           attributes[prefix+"pod.name"],
		UID:            attributes[prefix+"pod.uid"],
		ServiceAccount: attributes[prefix+"serviceAccount.name"],
	}
	if p.Namespace == "" || p.Name == "" || p.ServiceAccount == "" {
		return p, errors.New("the request has no pod information: set podInfoOnMount: true in the CSIDriver object")
	}
	return p, nil
}

// TokenStore holds the service account tokens from the latest mount request for a pod's volume.
type TokenStore struct {
	mu     sync.Mutex
	tokens map[string]string // by audience
	used   map[string]bool
}

// Put stores the tokens from a request's TokensAttribute. If text is empty, Put keeps the stored tokens.
func (w *TokenStore) Put(text string) error {
	if text == "" {
		return nil
	}

	var sent map[string]struct {
		Token string `json:"token"`
	}
	if err := json.Unmarshal([]byte(text), &sent); err != nil {
		// Omit the underlying error: it may quote the tokens.
		return errors.New("the service account tokens are not in the JSON format that Kubernetes uses")
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.tokens, w.used = map[string]string{}, map[string]bool{}
	for audience, entry := range sent {
		w.tokens[audience] = entry.Token
	}
	return nil
}

// Get returns the token for an audience, or "" if there is none. fresh is true if Get has not been called for that audience since
// the last Put.
func (w *TokenStore) Get(audience string) (token string, fresh bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	fresh = !w.used[audience]
	if w.used != nil {
		w.used[audience] = true
	}
	return w.tokens[audience], fresh
}
