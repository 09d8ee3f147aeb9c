// Package pod owns what Kubernetes tells a CSI driver of the pod that a volume is for.
package pod

import (
	"encoding/json"
	"errors"
	"sync"

	"github.com/strongroom/strongroom/internal/kube"
)

// prefix is that of the attributes that Kubernetes adds (https://kubernetes-csi.github.io/docs/pod-info.html).
const prefix = "csi.storage.k8s.io/"

// TokensAttribute is the attribute with the tokens of the pod's service account.
const TokensAttribute = prefix + "serviceAccount.tokens"

// FromAttributes is the pod that attributes name.
func FromAttributes(attributes map[string]string) (kube.BoundPod, error) {
	p := kube.BoundPod{
		Namespace: attributes[prefix+"pod.namespace"], Name: attributes[prefix+"pod.name"], UID: attributes[prefix+"pod.uid"],
		ServiceAccount: attributes[prefix+"serviceAccount.name"],
	}
	if p.Namespace == "" || p.Name == "" || p.ServiceAccount == "" {
		return p, errors.New("the volume comes without its pod: set podInfoOnMount: true in the CSIDriver object")
	}
	return p, nil
}

// TokenStore holds the tokens of a pod's service account that came with the latest request for its volume.
type TokenStore struct {
	mu     sync.Mutex
	tokens map[string]string // by audience
	used   map[string]bool
}

// Put takes the attribute Tokens of a request; "" changes nothing.
func (w *TokenStore) Put(text string) error {
	if text == "" {
		return nil
	}
	var sent map[string]struct {
		Token string `json:"token"`
	}
	if json.Unmarshal([]byte(text), &sent) != nil {
		return errors.New("the tokens of the service account are not the JSON that Kubernetes sends") // the cause may quote them
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.tokens, w.used = map[string]string{}, map[string]bool{}
	for audience, entry := range sent {
		w.tokens[audience] = entry.Token
	}
	return nil
}

// Get is the token for an audience, "" if there is none. fresh is whether nobody has had it before.
func (w *TokenStore) Get(audience string) (token string, fresh bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fresh = !w.used[audience]
	if w.used != nil {
		w.used[audience] = true
	}
	return w.tokens[audience], fresh
}
