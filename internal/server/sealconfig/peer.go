package sealconfig

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/kube"
)

// Peer is the type of the stanza by which nodes unseal their peers (docs/adr/0011). It stands beside the seal that people or a
// service open.
const Peer = "peer"

// peerParameters are the stanza's keys.
var peerParameters = []parameter{
	{name: "token_path"}, {name: "audience"}, {name: "namespace"}, {name: "service_account"}, {name: "statefulset"}, {name: "node_id_is_pod_name"},
}

// openPeer is how this node unseals its peers and is unsealed by them.
func openPeer(p map[string]string) (*unseal.Peers, error) {
	pod := kube.InPod()
	byID := true
	if text := p["node_id_is_pod_name"]; text != "" {
		var err error
		if byID, err = strconv.ParseBool(text); err != nil {
			return nil, fmt.Errorf("node_id_is_pod_name: must be true or false")
		}
	}
	client, err := kube.InCluster(pod) // asks with the pod's usual token, whatever it shows to its peers
	if errors.Is(err, kube.ErrNotInCluster) {
		return nil, fmt.Errorf("peers are identified by their pods, so this seal works only in Kubernetes: %w", err)
	}
	if err != nil {
		return nil, err
	}
	return &unseal.Peers{
		Reviewer: client, Token: kube.TokenFile(cmp.Or(p["token_path"], pod.TokenFile)), Audience: p["audience"],
		Namespace: p["namespace"], ServiceAccount: p["service_account"], StatefulSet: p["statefulset"], PodByAddress: !byID,
	}, nil
}
