//go:build integration

package lifecycle

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	adminPassword = "the administrator's password"
	tokenCount    = 4
)

// contents is the model of a cluster's data.
type contents struct {
	Secret  int // each write has a new value
	Revoked [tokenCount]bool
}

// savedSnapshot is a file from "snapshot save". The owner uses its keys only if the product says that they are back.
type savedSnapshot struct {
	path, clusterID string
	tokens          [tokenCount]string
	assets          assets
	contents        contents
	keys            keys
	restores        int // owner.restores at the time
}

// owner is the model: what the cluster's owner has, and has been told.
type owner struct {
	t     *testing.T
	site  *site
	setup setup

	nodes     []*machine
	active    *machine
	token     string
	clusterID string
	tokens    [tokenCount]string // of applications
	assets    assets
	keys      keys
	history   []contents // the last entry is current
	restores  int        // number of times that the data was replaced
	serial    int        // source of new values and key IDs
	schedules []*schedule
	saved     []savedSnapshot
	testCopy  *machine  // a second instance of the cluster, which has access to the backups
	lost      *lostNode // may get power again

	halfReplaced error // the last paste that removed a node, and then failed

	retired map[string]bool // writers whose cluster was stopped or restored

	client        client
	busy          bool             // the client writes during this step
	writtenBefore map[int][]string // by contents.Secret, the client's writes that were acknowledged before it

	runLog

	failedPastes    int
	serviceStops    int        // number of times that advice has stopped a server
	adoptable       []contents // of a drill whose data the owner takes, if the doctor offers that
	comparison      string     // the output of the last "snapshot diff"
	isRestorePinned bool       // the nodes were started with a restore block that names one snapshot
}

// runLog is what a run reports.
type runLog struct {
	started time.Time
	journal []string
	tally   tally
}

func newOwner(t *testing.T, s *site, setup setup) *owner {
	o := &owner{t: t, site: s, setup: setup, retired: map[string]bool{}, started: time.Now()}
	o.writtenBefore = map[int][]string{}
	for range setup.Nodes {
		o.nodes = append(o.nodes, s.newNode())
	}
	for kind := range strings.SplitSeq(setup.Seals, "+") {
		o.keys.seals = append(o.keys.seals, seal{kind: kind, name: kind, keyID: o.next()})
	}
	for _, name := range setup.Schedules {
		o.schedules = append(o.schedules, newSchedule(o, name))
	}
	o.keys.multiseal = len(o.keys.seals) > 1
	return o
}

func (o *owner) next() int { o.serial++; return o.serial }

func (o *owner) current() contents { return o.history[len(o.history)-1] }

// without returns the other nodes.
func (o *owner) without(nodes ...*machine) []*machine {
	return slices.DeleteFunc(slices.Clone(o.nodes), func(m *machine) bool { return slices.Contains(nodes, m) })
}

// pickNode returns the active node for the digit 0, and otherwise a standby.
func (o *owner) pickNode(c *choice) *machine {
	return o.standbysFirst()[len(o.nodes)-1-c.of(len(o.nodes))]
}

func (o *owner) standbysFirst() []*machine { return append(o.without(o.active), o.active) }

func (o *owner) quorum() int { return len(o.nodes)/2 + 1 }

func (o *owner) logf(format string, args ...any) {
	o.journal = append(o.journal, fmt.Sprintf("%s %5.1fs  ", time.Now().Format(time.TimeOnly), time.Since(o.started).Seconds())+fmt.Sprintf(format, args...))
}

func (o *owner) reached(scenario string) {
	o.logf("    scenario: %s", scenario)
	o.tally.add("scenario: "+scenario, 1)
}

func (o *owner) refused(what string, reason any) {
	o.logf("    refused: %s: %.300s", what, strings.Join(strings.Fields(fmt.Sprint(reason)), " "))
	o.tally.add("refusal: "+what, 1)
}

// call sends one request to the active node, as the administrator.
func (o *owner) call(method, path string, body object, out any) error {
	return o.active.call(o.token, method, path, body, out)
}

// retry repeats an idempotent request until it succeeds.
func (o *owner) retry(method, path string, body object, out any) {
	o.t.Helper()
	o.site.await(path, func() error { return o.call(method, path, body, out) })
}

type request struct {
	path string
	data object
}

// firstRequests run in an initialize block, or with the root token.
func firstRequests() []request {
	return []request{
		{"sys/mounts/secret", object{"type": "kv"}},
		{"sys/policies/acl/admin", object{"policy": `path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }`}},
		{"sys/auth/userpass", object{"type": "userpass"}},
		{"auth/userpass/users/admin", object{"password": adminPassword, "token_policies": "admin"}},
	}
}

// selfInitializes is false while shamir is a seal: the manual says to remove the initialize blocks then.
func (o *owner) selfInitializes() bool { return o.setup.SelfInit && !o.keys.has("shamir") }

// blocks is the configuration that all nodes share, except for the restore block.
func (o *owner) blocks() string {
	text := o.keys.blocks()
	if !o.selfInitializes() {
		return text
	}
	text += "initialize \"base\" {\n"
	for i, r := range firstRequests() {
		text += fmt.Sprintf("  request \"r%d\" {\n    operation = \"update\"\n    path = %q\n    data = {\n", i, r.path)
		for _, name := range slices.Sorted(maps.Keys(r.data)) {
			text += fmt.Sprintf("      %s = %q\n", name, r.data[name])
		}
		text += "    }\n  }\n"
	}
	return text + "}\n"
}

// configure writes every node's configuration. A running node reads it at its next reload or restart.
func (o *owner) configure() {
	blocks := o.blocks()
	if o.setup.RestoreBlock {
		blocks += restoreBlock(o.site.bucket.Access, o.site.bucket.URL(bucketPrefix))
	}
	for _, m := range o.nodes {
		m.configure(o.nodes, blocks)
	}
}

// startAll starts the nodes that are off.
func (o *owner) startAll() {
	o.configure()
	for _, m := range o.nodes {
		if m.process == nil {
			m.start()
		}
	}
}

func (o *owner) restart(nodes ...*machine) {
	for _, m := range nodes {
		m.stop()
		o.startAll()
		o.settle()
	}
}

// settle unseals all nodes, and waits until they are the voters of one cluster in which the administrator is logged in.
func (o *owner) settle() {
	o.t.Helper()
	o.site.await("invariant 1: the owner's keys must open every node, and the administrator must get in", func() error {
		var errs []error
		for _, m := range o.nodes {
			errs = append(errs, m.unseal(o.keys.manualShares()))
		}
		if err := errors.Join(errs...); err != nil {
			return err
		}
		if err := o.findActive(); err != nil {
			return err
		}
		err := checkMembers(o)
		if hasStatus(err, http.StatusForbidden) {
			if o.token, err = o.active.login(); err == nil {
				err = checkMembers(o)
			}
		}
		return err
	})
	o.client.connect(o.nodes, o.token)
}

// awaitActive unseals some of the nodes, and waits until one of them is active.
func (o *owner) awaitActive(why string, nodes []*machine) {
	o.t.Helper()
	o.site.await(why, func() error {
		var errs []error
		for _, m := range nodes {
			errs = append(errs, m.unseal(o.keys.manualShares()))
		}
		if err := errors.Join(errs...); err != nil {
			return err
		}
		return o.findActiveAmong(nodes)
	})
}

func (o *owner) findActiveAmong(nodes []*machine) error {
	i := slices.IndexFunc(nodes, (*machine).isActive)
	if i < 0 {
		return fmt.Errorf("none of %v is active", nodes)
	}
	o.active = nodes[i]
	return nil
}

// findActive checks invariant 2. It fails at once on a second cluster ID. Two active nodes may be an election between two requests.
func (o *owner) findActive() error {
	var active []*machine
	for _, m := range o.nodes {
		st, err := m.status()
		if err != nil || st.Sealed || st.ClusterID == "" {
			return errors.Join(err, fmt.Errorf("%s does not serve", m.name))
		}
		if o.clusterID == "" {
			o.clusterID = st.ClusterID
		}
		if st.ClusterID != o.clusterID {
			o.t.Fatalf("invariant 2: %s serves cluster %s, but the owner's cluster is %s", m.name, st.ClusterID, o.clusterID)
		}
		if m.isActive() {
			active = append(active, m)
		}
	}
	if len(active) != 1 {
		return fmt.Errorf("invariant 2: %d nodes are active", len(active))
	}
	o.active = active[0]
	return nil
}

func initRequest(k keys) object {
	if k.has("static") {
		return object{"recovery_shares": shareCount, "recovery_threshold": threshold}
	}
	return object{"secret_shares": shareCount, "secret_threshold": threshold}
}

// initialize runs operator init, and returns the root token. If the response with the keys is lost, it starts over with empty disks.
func initialize(o *owner) string {
	var resp struct {
		Keys     []string `json:"keys_base64"`
		Recovery []string `json:"recovery_keys_base64"`
		Root     string   `json:"root_token"`
	}
	var lost error
	o.site.await("operator init", func() error {
		if st, _ := o.nodes[0].status(); lost != nil && st.Initialized {
			o.logf("    operator init returned no keys: %v", lost)
			for _, m := range o.nodes {
				m.replaceDisk()
			}
			o.startAll()
			lost = nil
		}
		err := o.nodes[0].call("", "PUT", "sys/init", initRequest(o.keys), &resp)
		if mayHaveApplied(err) {
			lost = err
		}
		return err
	})
	o.keys.shares = append(resp.Recovery, resp.Keys...)
	return resp.Root
}

// install creates a new cluster on empty nodes, and gives it the owner's schedules.
func install(o *owner) {
	o.clusterID, o.keys.shares = "", nil
	o.restores++
	o.startAll()
	if first := o.nodes[0]; !o.selfInitializes() {
		root := initialize(o)
		o.site.await("unseal the new cluster", func() error { return first.unseal(o.keys.manualShares()) })
		for _, r := range firstRequests() {
			first.create(root, r)
		}
	}
	o.settle()
	o.retry("PUT", "sys/auth/token/tune", object{"max_lease_ttl": longTTL}, nil)
	for i := range tokenCount {
		o.tokens[i] = createLastingToken(o, "default")
	}
	createAssets(o)
	writeSecret(o, contents{})
	for _, s := range o.schedules {
		if len(s.snapshots()) > 0 && s.name == directory {
			o.reached(inheritedDirectory)
		}
	}
	backUpAll(o)
}

// longTTL outlasts a clock that is a year ahead, so that only the owner changes the contents.
const longTTL = "87600h"

func createLastingToken(o *owner, policy string) string {
	var resp authResponse
	o.retry("PUT", "auth/token/create-orphan", object{"policies": []string{policy}, "ttl": longTTL}, &resp)
	return resp.Auth.Token
}

// writeSecret changes the secret of a cluster that has c.
func writeSecret(o *owner, c contents) {
	acknowledged := o.client.takeWrites()
	o.tally.add("acknowledged writes of the client", len(acknowledged))
	written := slices.Concat(o.writtenBefore[c.Secret], acknowledged)

	c.Secret = o.next()
	o.writtenBefore[c.Secret] = written
	o.retry("PUT", "secret/canary", object{"value": c.Secret}, nil)
	o.history = append(o.history, c)
}
