package peerapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/ceremony"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const (
	emergencyTTL     = time.Hour
	emergencyTimeout = 10 * time.Second
)

var emergencyRoute = rpc.Route[rpc.Raw, []byte]{
	Method:     http.MethodPost,
	Path:       "/cluster/v1/emergency-token",
	Timeout:    emergencyTimeout,
	MaxRequest: 1 << 10,
}

var errHasKeyHolders = errors.New("this cluster may have key holders: " +
	"remove the setting, and use their keys with \"vault operator generate-root\". " +
	"A cluster that initialized itself under an earlier release has no record that it lacks key holders, so the setting cannot help it")

// EmergencyToken lets the owner of a cluster without key holders back in. A node that starts with emergency_token_file,
// and whose own seal opens the cluster, writes a short-lived root token to that file.
type EmergencyToken struct {
	Node       Node
	NodeID     string
	File       string
	Unsealer   *unseal.Unsealer
	RecordFile func(path string) error // lets the doctor remind the owner to delete the file
	Logger     hclog.Logger
}

// Run writes the token once, as soon as the node is unsealed and the cluster has an active node.
func (e EmergencyToken) Run(ctx context.Context) {
	e.Logger.Warn("emergency_token_file is set: this node will write a root token at every start, until you remove the setting",
		"file", e.File)

	var lastLogged string
	for timing.Sleep(ctx, time.Second) {
		m := e.Node.Member()
		if m == nil || m.Barrier.Sealed() {
			continue
		}

		err := e.write(ctx, m)
		switch {
		case err == nil:
			e.Logger.Warn("wrote an emergency root token. Use it to repair your login, then revoke it and remove emergency_token_file",
				"file", e.File, "ttl", emergencyTTL)
			if err := e.RecordFile(e.File); err != nil {
				e.Logger.Warn("the doctor cannot remind you to delete the emergency token's file", "error", err)
			}
			return
		case errors.Is(err, errHasKeyHolders):
			e.Logger.Error("emergency_token_file is refused", "error", err)
			return
		case ctx.Err() == nil && err.Error() != lastLogged:
			lastLogged = err.Error()
			e.Logger.Error("cannot write the emergency token; trying again", "error", err)
		}
	}
}

func (e EmergencyToken) write(ctx context.Context, m *member.Member) error {
	if err := refuseWithKeyHolders(ctx, m); err != nil {
		return err
	}

	// Being unsealed is not enough: a peer may have unsealed this node.
	c, _, err := m.Seal()
	if err != nil {
		return err
	}
	key, err := e.Unsealer.UnsealKey(ctx, c)
	clear(key)
	if err != nil {
		return fmt.Errorf("this node's own seal must be able to unseal the cluster: %w", err)
	}

	// The token is created last, so that a directory that is not writable leaves none behind.
	return atomicfile.WriteFunc(e.File, 0o600, func(f *os.File) error {
		token, err := e.fetch(ctx, m)
		defer token.Zero()
		if err != nil {
			return err
		}

		_, err = f.Write(token)
		return err
	})
}

func refuseWithKeyHolders(ctx context.Context, m *member.Member) error {
	lacksHolders, err := ceremony.LacksHolders(ctx, m)
	if err != nil {
		return err
	}
	if !lacksHolders {
		return errHasKeyHolders
	}
	return nil
}

// fetch gets the token from the active node. A stolen disk is enough to connect to the cluster port,
// so the barrier encrypts both the request and the response, and binds them to the requesting node.
func (e EmergencyToken) fetch(ctx context.Context, m *member.Member) (secret.Bytes, error) {
	id := e.NodeID
	leader, ok := m.Leader()
	if !ok {
		return nil, storage.ErrNotLeader
	}
	if leader.Self {
		return e.issue(ctx, id)
	}

	box, err := m.Barrier.Encrypt(emergencyRoute.Path+"/request/"+id, nil)
	if err != nil {
		return nil, err
	}
	box, err = emergencyRoute.Call(ctx, m, leader.ClusterAddr, box)
	if err != nil {
		return nil, err
	}
	return m.Barrier.Decrypt(emergencyRoute.Path+"/response/"+id, box)
}

// Serve registers the handler on the cluster port.
func (e EmergencyToken) Serve(mux *http.ServeMux) { emergencyRoute.Handle(mux, e.handle) }

// handle responds to a standby's fetch.
func (e EmergencyToken) handle(ctx context.Context, req rpc.Request[rpc.Raw]) ([]byte, error) {
	m := e.Node.Member()
	box, err := req.Decode()
	if _, truncated := errors.AsType[*http.MaxBytesError](err); truncated {
		err = nil // it fails to decrypt, like any other invalid request
	}
	if m == nil || err != nil {
		return nil, errors.New("the request was not received")
	}

	if _, err := m.Barrier.Decrypt(emergencyRoute.Path+"/request/"+req.PeerID, box); err != nil {
		return nil, rpc.Error(http.StatusForbidden, "both nodes must be unsealed")
	}

	token, err := e.issue(ctx, req.PeerID)
	defer token.Zero()
	if err != nil {
		return nil, err
	}
	return m.Barrier.Encrypt(emergencyRoute.Path+"/response/"+req.PeerID, token)
}

// issue creates the token on the active node, and returns it only if the audit log has recorded that.
func (e EmergencyToken) issue(ctx context.Context, nodeID string) (token secret.Bytes, err error) {
	m, session := e.Node.Member(), e.Node.Session()
	if session == nil {
		return nil, storage.ErrNotLeader
	}

	req := &gateway.Request{ID: uuid.NewV4().String(), Operation: engine.Update, Path: "sys/emergency-token/" + nodeID}
	err = session.Record(ctx, req, func() (json.RawMessage, error) {
		if err := refuseWithKeyHolders(ctx, m); err != nil { // the standby's copy may be behind
			return nil, err
		}
		token, err = active.IssueEmergencyRoot(ctx, m.Barrier, emergencyTTL)
		return nil, err
	})
	if err != nil {
		token.Zero()
		return nil, err
	}

	e.Logger.Warn("created an emergency root token", "for_node_id", nodeID, "ttl", emergencyTTL)
	return token, nil
}
