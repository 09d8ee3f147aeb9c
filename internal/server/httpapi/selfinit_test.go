package httpapi_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// selfInitializing configures a cluster that n0 creates, and in which nobody can log in. All nodes write to log.
func selfInitializing(t *testing.T, log *sealLog) func(*node.Config) {
	t.Helper()
	s, _ := static(t, "1", nil)
	plan := new(declare.Plan)
	if err := plan.Add(declare.Request{Stanza: "base", Name: "kv", Operation: "update", Path: "sys/mounts/secret", Data: map[string]any{"type": "kv"}}); err != nil {
		t.Fatal(err)
	}
	return func(c *node.Config) {
		c.Unseal.Seal, c.Founding.Declared, c.Founding.Founder = s, plan, c.NodeID == "n0"
		c.Logger = hclog.New(&hclog.LoggerOptions{Output: log})
	}
}

func (l *sealLog) await(t *testing.T, text string) {
	t.Helper()
	poll.Until(t, "the log to say "+text, func() bool { return strings.Contains(l.String(), text) })
}

func awaitVoters(t *testing.T, peers []*peer) {
	t.Helper()
	poll.Until(t, "every node to know that all are voters", func() bool {
		voters := 0
		for _, p := range peers {
			if !p.unsealed() {
				return false
			}
			for _, s := range p.node.Member().Store.Servers() {
				if s.Voter {
					voters++
				}
			}
		}
		return voters == len(peers)*len(peers) && active(peers) != nil
	})
}

func TestEmptyFounderNeverCreatesASecondCluster(t *testing.T) {
	t.Parallel()
	log := new(sealLog)
	peers := cluster(t, 3, selfInitializing(t, log))
	awaitVoters(t, peers)
	id := peers[0].node.State().ClusterID
	for _, p := range peers {
		p.stop()
	}

	peers[0].wipe()
	log.await(t, "only 1 of 3 nodes")
	peers[2].start()
	log.await(t, "the node at "+peers[2].api.URL+" has data")
	peers[0].wantEmpty()
	peers[1].start()
	poll.Until(t, "the empty node to join", func() bool { return peers[0].node.State().ClusterID == id })
}

// The recovery of a lost quorum stops the survivor, while the empty nodes are a majority.
func TestEmptyMajorityRemembersThatAPeerHasData(t *testing.T) {
	t.Parallel()
	log := new(sealLog)
	peers := cluster(t, 3, selfInitializing(t, log))
	awaitVoters(t, peers)
	for _, p := range peers {
		p.stop()
	}
	peers[2].start()
	peers[0].wipe()
	peers[1].wipe()
	log.await(t, "the node at "+peers[2].api.URL+" has data")
	peers[2].stop()
	log.await(t, "had data, and does not respond")
	peers[0].wantEmpty()
	peers[2].wipe()
	awaitVoters(t, peers)
}

func TestFounderWarnsOfMembersThatItDoesNotList(t *testing.T) {
	t.Parallel()
	log := new(sealLog)
	cluster(t, 2, selfInitializing(t, log), func(c *node.Config) { c.Join.Targets = c.Join.Targets[:1] })
	log.await(t, "retry_join does not list every member")
}

func TestFounderNeedsOnlyAnEmptyMajority(t *testing.T) {
	t.Parallel()
	peers := cluster(t, 2, selfInitializing(t, new(sealLog)), func(c *node.Config) {
		c.Join.Targets = append(c.Join.Targets[:2:2], join.Target{LeaderAPIAddr: "http://127.0.0.1:0"})
	})
	awaitVoters(t, peers)
}

func TestFounderCountsPodsThatAreNotRunning(t *testing.T) {
	t.Parallel()
	pending := join.Target{LeaderAPIAddr: "pod vault-1", Err: errors.New("the pod is not running")}
	for name, found := range map[string][]join.Target{"pod vault-1": {pending}, "auto_join": nil} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			resolve := func(context.Context) ([]join.Target, error) {
				if found == nil {
					return nil, errors.New("the API server is down")
				}
				return found, nil
			}
			log := new(sealLog)
			p := cluster(t, 1, selfInitializing(t, log), func(c *node.Config) { c.Join.Targets = []join.Target{{Resolve: resolve}} })[0]
			log.await(t, "Unconfirmed: ["+name)
			p.wantEmpty()
		})
	}
}

func TestInitIsRefusedBesideAnInitializedPeer(t *testing.T) {
	t.Parallel()
	peers := cluster(t, 2)
	first, second := peers[0], peers[1]
	wantAdvice := func(text string) {
		t.Helper()
		poll.Until(t, "the advice "+text, func() bool {
			_, unseal := second.call("PUT", "sys/unseal", "", `{"key":"abcd"}`)
			_, read := second.call("GET", "secret/data/k", "", "")
			return strings.Contains(unseal, text) && strings.Contains(read, text) && strings.Contains(unseal+read, "operator init") == (text == "operator init")
		})
	}
	wantAdvice("operator init")
	first.stop()
	wantAdvice("may already have data")
	first.start()
	first.initialize() // and it stays sealed, so it invites nobody
	second.want(400, "-force", "PUT", "sys/init", "", oneShare)
	second.wantEmpty()
	wantAdvice("already has data")
	second.awaitStatus("Do not initialize")
	first.stop()
	second.want(400, "does not respond", "PUT", "sys/init", "", oneShare)
	second.want(200, "root_token", "PUT", "sys/init", "", `{"secret_shares":1,"secret_threshold":1,"force":true}`)
}

// restartForEmergencyToken returns the file that the node is told to write.
func (p *peer) restartForEmergencyToken() string {
	p.stop()
	p.config.Founding.EmergencyTokenFile = filepath.Join(p.t.TempDir(), "token")
	p.start()
	return p.config.Founding.EmergencyTokenFile
}

func readEmergencyToken(t *testing.T, file string) string {
	t.Helper()
	var token []byte
	poll.Until(t, "the token's file", func() bool { token, _ = os.ReadFile(file); return len(token) > 0 })
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the token's file: %v, %v", info, err)
	}
	return string(token)
}

func TestEmergencyTokenOnAStandby(t *testing.T) {
	t.Parallel()
	log := new(sealLog)
	audited, journal := auditFile(t)
	peers := cluster(t, 3, selfInitializing(t, log), func(c *node.Config) { c.Session.Audit = journal })
	awaitVoters(t, peers)
	token := readEmergencyToken(t, peers[2].restartForEmergencyToken())

	self := peers[0].want(200, `"display_name":"emergency"`, "GET", "auth/token/lookup-self", token, "")
	if !strings.Contains(self, `"creation_ttl":3600`) || !strings.Contains(self, `"renewable":false`) {
		t.Errorf("the token must expire after an hour: %s", self)
	}
	peers[0].want(204, "", "PUT", "sys/policies/acl/admin", token, `{"policy":"path \"*\" { capabilities = [\"read\"] }"}`)
	log.await(t, "created an emergency root token: for_node_id=n2")
	records, _ := os.ReadFile(audited)
	if n := strings.Count(string(records), `"sys/emergency-token/n2"`); n != 2 || strings.Contains(string(records)+log.String(), token) {
		t.Errorf("want a request and a response record, and the token in no log: %s", records)
	}

	// A stolen disk has a node's identity, but not the keyring.
	peers[1].want(204, "", "PUT", "sys/seal", token, "")
	route := rpc.Route[rpc.Raw, rpc.None]{Method: "POST", Path: "/cluster/v1/emergency-token", Timeout: poll.Timeout}
	_, err := route.Call(t.Context(), peers[1].node.Member(), peers[0].config.ClusterAddr, rpc.Raw("x"))
	if err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("a sealed node's request: %v", err)
	}
}

func TestEmergencyTokenNeedsTheSealAndNoKeyHolders(t *testing.T) {
	t.Parallel()
	log := new(sealLog)
	p := cluster(t, 1, selfInitializing(t, log), quickElection)[0]
	log.await(t, "stanzas were applied")

	// This node is unsealed, as if by a peer, but its seal has another key.
	directory := filepath.Join(t.TempDir(), "missing")
	p.stop()
	p.config.Founding.EmergencyTokenFile = filepath.Join(directory, "token")
	p.start()
	log.await(t, "no such file or directory")
	other, _ := static(t, "1", nil)
	p.node.Unsealer.Reconfigure(unseal.Options{Seal: other})
	log.await(t, "own seal must be able to unseal")
	if err := os.Mkdir(directory, 0o700); err != nil {
		t.Fatal(err)
	}
	token := readEmergencyToken(t, p.restartForEmergencyToken())
	withoutHolders := p.save(token)

	var keys sys.RekeyResult
	if err := json.Unmarshal([]byte(p.want(200, "", "PUT", "sys/rekey-recovery-key/first", token, `{"secret_shares":1,"secret_threshold":1}`)), &keys); err != nil {
		t.Fatal(err)
	}
	p.want(200, `"complete":true`, "PUT", "sys/rekey-recovery-key/verify", "", shareBody(keys.Keys[0], keys.VerificationNonce))
	p.restore(204, "", "snapshot", token, withoutHolders) // a rollback does not remove the key holders
	file := p.restartForEmergencyToken()
	log.await(t, "emergency_token_file is refused")
	if files, _ := filepath.Glob(filepath.Join(filepath.Dir(file), "*")); len(files) > 0 {
		t.Errorf("the node wrote %v", files)
	}
}
