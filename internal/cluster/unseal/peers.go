package unseal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// Peer unsealing (docs/adr/0011): a restarted member sends its pod's service account token to an unsealed peer. It
// uses the cluster port, so its certificate identifies the node. The peer checks the token with the Kubernetes
// API, and returns the root key only if the token is bound to that node's pod. Nothing is stored.

const (
	maxToken           = 32 << 10         // in bytes
	unsealLimit        = 20 * time.Second // for one request to a peer, which calls Kubernetes twice
	minRequestInterval = time.Second      // minimum interval between one node's requests to a peer
	firstPeerBackoff   = time.Second      // initial backoff between rounds; it doubles
	maxPeerBackoff     = 5 * time.Second  // maximum backoff while no peer is unsealed
	maxRefusedBackoff  = 30 * time.Second // maximum backoff while peers refuse
)

var unsealRoute = rpc.Route[unsealRequest, rpc.Key]{
	Method:     http.MethodPost,
	Path:       "/cluster/v1/unseal",
	Timeout:    unsealLimit,
	MaxRequest: maxToken + 1, // readUnsealRequest refuses the extra byte
}

// TokenReviewer is implemented by *kube.Client.
type TokenReviewer interface {
	ReviewToken(ctx context.Context, bearer, token string, audiences ...string) (kube.Review, error)
}

// Peers configures peer unsealing, in both directions.
type Peers struct {
	Reviewer TokenReviewer
	Token    func() (string, error) // returns this node's pod-bound token; called at every use
	Audience string                 // of the tokens; "": the API server's

	// The identity that a peer must have. Empty fields default to this node's own, from its token.
	Namespace, ServiceAccount, StatefulSet string
	// PodByAddress binds a node to its pod by the host name of its cluster
	// address (vault-0.vault-internal) instead of by its node id.
	PodByAddress bool
}

// pod is the identity in a token.
type pod struct{ Namespace, ServiceAccount, Name, UID string }

// errRefused means that the peer failed a check. The wrapping error contains no secrets.
var errRefused = errors.New("refused")

var errTooOften = errors.New("too many requests")

func refuseUnseal(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errRefused, fmt.Sprintf(format, args...))
}

// identifyPod asks Kubernetes which pod token belongs to.
func (p *Peers) identifyPod(ctx context.Context, token string) (pod, error) {
	var audiences []string
	if p.Audience != "" {
		audiences = []string{p.Audience}
	}
	r, err := p.Reviewer.ReviewToken(ctx, "", token, audiences...)
	if err != nil {
		return pod{}, err
	}

	if !r.Authenticated || r.Error != "" {
		return pod{}, refuseUnseal("Kubernetes rejected the token: it may be expired or for another audience, " +
			"or its pod or service account may have been deleted")
	}
	if p.Audience != "" && !slices.Contains(r.Audiences, p.Audience) { // the API server ignores audiences
		return pod{}, refuseUnseal("Kubernetes did not confirm the token's audience %q", p.Audience)
	}

	account, err := kube.ParseUsername(r.User.Username)
	if err != nil {
		return pod{}, refuseUnseal("the token is not a service account token")
	}

	extra := func(key string) string {
		if v := r.User.Extra[key]; len(v) == 1 {
			return v[0]
		}
		return ""
	}
	who := pod{account.Namespace, account.Name, extra(kube.ExtraPodName), extra(kube.ExtraPodUID)}
	if who.Name == "" || who.UID == "" {
		return pod{}, refuseUnseal("the token is not bound to a pod: use the pod's projected token (Kubernetes 1.21 or later)")
	}
	return who, nil
}

// expectedIdentity returns the identity that a peer must have. Its Name is the StatefulSet's.
func (p *Peers) expectedIdentity(ctx context.Context) (pod, error) {
	want := pod{Namespace: p.Namespace, ServiceAccount: p.ServiceAccount, Name: p.StatefulSet}
	if want.Namespace != "" && want.ServiceAccount != "" && want.Name != "" {
		return want, nil
	}

	token, err := p.Token()
	if err != nil {
		return pod{}, err
	}
	own, err := p.identifyPod(ctx, token)
	if err != nil {
		return pod{}, fmt.Errorf("this node's own token: %w", err)
	}

	set, ok := statefulSet(own.Name)
	if !ok && want.Name == "" {
		return pod{}, refuseUnseal("this node's pod %q does not belong to a StatefulSet: set statefulset in the seal \"peer\" stanza",
			own.Name)
	}

	return pod{
		Namespace:      orOwn(want.Namespace, own.Namespace),
		ServiceAccount: orOwn(want.ServiceAccount, own.ServiceAccount),
		Name:           orOwn(want.Name, set),
	}, nil
}

func orOwn(configured, own string) string {
	if configured != "" {
		return configured
	}
	return own
}

// statefulSet derives the StatefulSet's name from a pod's name.
func statefulSet(podName string) (set string, ok bool) {
	i := strings.LastIndexByte(podName, '-')
	if i < 1 {
		return "", false
	}

	suffix := podName[i+1:]
	ordinal, err := strconv.ParseUint(suffix, 10, 31)
	isOrdinal := err == nil && strconv.FormatUint(ordinal, 10) == suffix // without leading zeros
	return podName[:i], isOrdinal
}

// checkPod returns an error unless who is member's pod.
func (p *Peers) checkPod(who, want pod, member raftstore.Server) error {
	set, ok := statefulSet(who.Name)
	host, _, _ := net.SplitHostPort(member.Address)
	label, _, _ := strings.Cut(host, ".")

	switch {
	case who.Namespace != want.Namespace:
		return refuseUnseal("the token is from namespace %q, not %q", who.Namespace, want.Namespace)
	case who.ServiceAccount != want.ServiceAccount:
		return refuseUnseal("the token belongs to service account %q, not %q", who.ServiceAccount, want.ServiceAccount)
	case !ok || set != want.Name:
		return refuseUnseal("the pod %q does not belong to the StatefulSet %q", who.Name, want.Name)
	case p.PodByAddress && label != who.Name:
		return refuseUnseal("the pod %q does not match the node's cluster address %s", who.Name, member.Address)
	case !p.PodByAddress && member.ID != who.Name:
		return refuseUnseal("the pod %q does not match the node %q: "+
			"node_id must be the pod's name, unless you set node_id_is_pod_name = false", who.Name, member.ID)
	}
	return nil
}

// unsealRequest is what a sealed node sends.
type unsealRequest struct {
	Token     string `json:"token"`
	MultiSeal bool   `json:"multiseal"` // always true; ca12fa1bb reads it
}

func readUnsealRequest(body io.Reader) (unsealRequest, error) {
	text, err := io.ReadAll(io.LimitReader(body, maxToken+1))
	if err != nil {
		return unsealRequest{}, err
	}

	var r unsealRequest
	decoded := len(text) <= maxToken && json.Unmarshal(text, &r) == nil
	if !decoded || r.Token == "" {
		return unsealRequest{}, refuseUnseal("the request must be {\"token\": …} and must not exceed %d bytes", maxToken)
	}
	if strings.ContainsFunc(r.Token, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return unsealRequest{}, refuseUnseal("the token is malformed: it contains spaces, control characters or non-ASCII characters")
	}
	return r, nil
}
