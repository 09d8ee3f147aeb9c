//go:build pods

package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/terminal"
)

// operationsMark is the value of the mark "run by" on the blocks that TestOperations types.
const operationsMark = "TestOperations in test/integration/e2e"

// machine is what stands for `ssh MACHINE sudo COMMAND`: the command runs here,
// with the machine's folders, and systemctl asks the test, which has the processes.
const machine = `#!/bin/sh
name=$1
[ "$2" = sudo ] || { echo "ssh: this test knows only: ssh MACHINE sudo COMMAND" >&2; exit 1; }
shift 2
if [ "$1" = systemctl ]; then
	exec curl -sS --fail-with-body -X POST "$CONTROL/$2/$name"
fi
exec "$@"
`

// operations is a run of the runbooks in docs/operations.
type operations struct {
	servers  *cluster.Cluster
	logs     string // folder of the machines' audit logs
	terminal *terminal.Terminal
	pairs    []string // what the document says, and what it is here; the first that fits counts
}

// TestOperations types the runbooks, in their order, against real servers, and
// wants each block to print what the document shows. Five machines: the three of
// the cluster, one to be added, and one for the restore into a new cluster.
func TestOperations(t *testing.T) {
	t.Parallel()
	o := newOperations(t)
	remaining := map[string][]*markdown.Block{} // by page: a page can have several runbooks
	for _, book := range slices.Concat(clusterRunbooks(), keyRunbooks(), recoveryRunbooks()) {
		if _, read := remaining[book.path]; !read {
			remaining[book.path] = operationsBlocks(t, book.path)
		}
		if book.before != nil {
			book.before(t, o, "")
		}
		remaining[book.path] = o.follow(t, book, remaining[book.path])
	}
	for path, blocks := range remaining {
		for _, b := range blocks {
			t.Errorf("%s:%d: the test does not expect the block %q of section %q", path, b.Line, b.FirstLine(), b.Section)
		}
	}
}

// operationsBlocks returns the blocks of a page that are marked for this test.
func operationsBlocks(t *testing.T, path string) []*markdown.Block {
	t.Helper()
	blocks, err := markdown.Parse(readFile(t, path))
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(blocks, func(b *markdown.Block) bool {
		return !b.IsShell() || b.Marks["run by"] != operationsMark || b.Marks["not run"] != ""
	})
}

// follow types the runbook's blocks, which must come first in blocks, and returns the rest.
func (o *operations) follow(t *testing.T, book runbook, blocks []*markdown.Block) []*markdown.Block {
	t.Helper()
	for i, e := range book.blocks {
		if i == len(blocks) {
			t.Fatalf("%s has lost the block %q of section %q", book.path, e.first, e.section)
		}
		b := blocks[i]
		if e.section != b.Section || e.first != b.FirstLine() {
			t.Fatalf("%s:%d: the test does not expect the block %q of section %q next", book.path, b.Line, b.FirstLine(), b.Section)
		}
		if o.run(t, book.path, b, e); t.Failed() {
			t.FailNow()
		}
	}
	return blocks[len(book.blocks):]
}

// alone takes the retry_join blocks from a node that runs, and has it start anew.
func (o *operations) alone(t *testing.T, n *cluster.Node) {
	t.Helper()
	text := regexp.MustCompile(`(?s)\n  retry_join \{.*?\n  \}\n`).ReplaceAllString(readFile(t, n.Config), "")
	if err := os.WriteFile(n.Config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := n.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func newOperations(t *testing.T) *operations {
	t.Helper()
	logs := t.TempDir()
	o := &operations{logs: logs, servers: cluster.NewWith(t, cluster.Options{Nodes: 5, Patience: 3, Node: func(i int) string {
		return fmt.Sprintf("audit \"file\" \"main\" {\n  file_path = %q\n}\n", filepath.Join(auditFolder(logs, i), "audit.log"))
	}})}
	ctx := t.Context()
	for _, n := range o.servers.Nodes[3:] {
		o.alone(t, n)
	}
	keys, err := o.servers.Init(ctx, 5, 3)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range o.servers.Nodes[:3] {
		if err := o.servers.Unseal(ctx, n); err != nil {
			t.Fatal(err)
		}
	}
	if err := o.servers.AwaitVoters(ctx, 3); err != nil {
		t.Fatal(err)
	}
	client, err := o.servers.Nodes[0].Client(keys.Root)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.Logical().WriteWithContext(ctx, "sys/mounts/secret", map[string]any{"type": "kv"}); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Logical().WriteWithContext(ctx, "secret/canary", map[string]any{"sings": "yes"}); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	control := httptest.NewServer(http.HandlerFunc(o.systemctl))
	t.Cleanup(control.Close)
	bin, backups := filepath.Join(dir, "bin"), filepath.Join(dir, "backups")
	for _, d := range []string{bin, backups, filepath.Join(dir, "home")} {
		if err := os.Mkdir(d, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(bin, "ssh"), []byte(machine), 0o700); err != nil {
		t.Fatal(err)
	}
	o.terminal = terminal.Open(t, dir, nil, "PATH="+bin+":"+o.servers.BinDir+":"+os.Getenv("PATH"), "HOME="+filepath.Join(dir, "home"), "CONTROL="+control.URL)
	for i, n := range o.servers.Nodes {
		name := machineName(i)
		o.pairs = append(o.pairs, "https://"+name+".example.com:8200", n.Addr, name+".example.com:8201", n.ClusterAddr)
	}
	o.pairs = append(o.pairs, "/var/backups/strongroom", backups, "<TOKEN>", keys.Root)
	o.shares("UNSEAL_KEY", keys.Shares)
	return o
}

// auditFolder is a machine's /var/log/strongroom. cluster.Options.Node, which is asked first, makes it.
func auditFolder(logs string, i int) string {
	dir := filepath.Join(logs, machineName(i))
	_ = os.MkdirAll(dir, 0o700) // without it the server does not start, and says why
	return dir
}

func machineName(i int) string {
	if i == 4 {
		return "new-0"
	}
	return fmt.Sprintf("vault-%d", i)
}

// shares fills in <NAME_1> and so on; what is filled in later counts.
func (o *operations) shares(name string, keys []string) {
	for i, key := range keys {
		o.pairs = append([]string{fmt.Sprintf("<%s_%d>", name, i+1), key}, o.pairs...)
	}
}

// systemctl serves POST /ACTION/MACHINE, and answers when it is done.
func (o *operations) systemctl(w http.ResponseWriter, r *http.Request) {
	parts := strings.Split(r.URL.Path, "/")
	for i, n := range o.servers.Nodes {
		if len(parts) != 3 || machineName(i) != parts[2] {
			continue
		}
		err := fmt.Errorf("systemctl %s: this test does not know that", parts[1])
		switch parts[1] {
		case "stop":
			err = n.Terminate()
		case "start", "restart":
			err = n.Restart(r.Context())
		case "reload":
			err = syscall.Kill(n.PID(), syscall.SIGHUP)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
		return
	}
	http.Error(w, "no such machine", http.StatusNotFound)
}

// looks are the commands that may be typed again until they show what they should.
var looks = regexp.MustCompile(`^(vault operator (members|raft (list-peers|autopilot (state|get-config)|rotate-ca -status))|vault (read|kv get) |ssh vault-\d sudo ls |curl )`)

func (o *operations) run(t *testing.T, path string, b *markdown.Block, e seen) {
	t.Helper()
	text := b.Text
	text = regexp.MustCompile(`ssh (vault-\d) (.*)/var/(lib|log)/strongroom`).ReplaceAllStringFunc(text, func(s string) string {
		m := regexp.MustCompile(`ssh vault-(\d)`).FindStringSubmatch(s)
		i := int(m[1][0] - '0')
		return strings.NewReplacer("/var/lib/strongroom", o.servers.Nodes[i].Data, "/var/log/strongroom", auditFolder(o.logs, i)).Replace(s)
	})
	text = strings.NewReplacer(o.pairs...).Replace(text)
	if left := regexp.MustCompile(`<[A-Z][A-Z0-9_]*>`).FindString(text); left != "" {
		t.Fatalf("%s:%d: nothing to fill in for %s", path, b.Line, left)
	}
	again := true
	for _, c := range markdown.Commands(b.Text) {
		again = again && looks.MatchString(c)
	}
	var output, wrong string
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()
	_ = poll.Wait(ctx, func(context.Context) (err error) { // wrong has the last failure
		output, err = o.terminal.Type(t.Context(), text)
		for i := len(o.pairs) - 2; i >= 0; i -= 2 { // as the reader sees it
			if strings.Contains(o.pairs[i], "example.com") || strings.HasPrefix(o.pairs[i], "/var") {
				output = strings.ReplaceAll(output, o.pairs[i+1], o.pairs[i])
			}
		}
		if wrong = differs(output, b, expectation{prints: e.prints}); err != nil {
			wrong = err.Error()
		}
		if wrong == "" || !again {
			return nil
		}
		return errors.New(wrong)
	})
	t.Logf("%s:%d\n%s", path, b.Line, output)
	if wrong != "" {
		t.Errorf("%s:%d: %s\n--- typed\n%s", path, b.Line, wrong, text)
		return
	}
	if e.learn != nil {
		e.learn(t, o, output)
	}
}

// find returns what a pattern's group finds in all places.
func find(pattern, output string) (found []string) {
	for _, m := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(output, -1) {
		found = append(found, m[1])
	}
	return found
}

// runbook is a sequence of blocks that TestOperations types. It starts where the page's previous runbook ended.
type runbook struct {
	path   string
	before runbookHook // creates the situation that the page describes; may be nil
	blocks []seen
}

// seen is what a block must print.
type seen struct {
	section, first string   // as in expectation
	prints         []string // regular expressions ((?m) is set)
	learn          runbookHook
}

// runbookHook runs between blocks, and receives the output of the block before it.
type runbookHook func(t *testing.T, o *operations, output string)

// captureValue fills in <name> with the pattern's group.
func captureValue(name, pattern string) runbookHook {
	return func(_ *testing.T, o *operations, output string) {
		if m := find(pattern, output); len(m) == 1 {
			o.pairs = append([]string{"<" + name + ">", m[0]}, o.pairs...)
		}
	}
}

// alsoType types a command that is not on the page, and checks its output.
func alsoType(command, prints string) runbookHook {
	return func(t *testing.T, o *operations, _ string) {
		out, err := o.terminal.Type(t.Context(), command)
		if err != nil || len(find("("+prints+")", out)) == 0 {
			t.Errorf("%s: %v\n%s", command, err, out)
		}
	}
}

const (
	unsealedByThreeKeys = `(?s)^Unseal Progress +1/3$.*^Unseal Progress +2/3$.*^Sealed +false$`
	listPeers           = "vault operator raft list-peers"
)

// unsealBlock expects a block that unseals the machine.
func unsealBlock(section, machine string) seen {
	return seen{section, "vault operator unseal -address=https://" + machine + ".example.com:8200 <UNSEAL_KEY_1>", []string{unsealedByThreeKeys}, nil}
}

// clusterRunbooks log in, restart nodes and change the members.
func clusterRunbooks() []runbook {
	const standbys, active, replace = "Upgrade the standbys", "Upgrade the active node", "Replace or rejoin a node"
	return []runbook{
		{path: "../../../docs/operations/README.md", blocks: []seen{
			{"Conventions", "export VAULT_ADDR=https://vault-0.example.com:8200", []string{loggedIn}, nil},
		}},
		{path: "../../../docs/operations/monitoring.md", blocks: []seen{
			{"Check the nodes", "vault operator raft autopilot state", []string{`^Healthy: +true$`, `^Failure Tolerance: +1$`}, nil},
			{"Check the nodes", `curl -s -o /dev/null -w '%{http_code}\n' https://vault-0.example.com:8200/v1/sys/health`, []string{`\A200\n\z`}, nil},
		}},
		{path: "../../../docs/operations/auto-unseal.md", blocks: []seen{
			{"Restart a node", "ssh vault-2 sudo systemctl restart strongroom", []string{nothing}, nil},
			unsealBlock("Unseal a node", "vault-2"),
		}},
		{path: "../../../docs/operations/upgrade.md", blocks: []seen{
			{standbys, listPeers, []string{`^vault-0 +\S+ +leader +true$`}, nil},
			{standbys, "ssh vault-1 sudo systemctl restart strongroom", []string{nothing}, nil},
			unsealBlock(standbys, "vault-1"),
			{standbys, "vault operator raft autopilot state", []string{`^Healthy: +true$`}, nil},
			{active, "vault operator step-down", []string{`^Success! Stepped down: `}, nil},
			{active, "vault operator members", []string{`^\S+ +https://vault-[12]\S+ +\S+ +true `}, nil},
		}},
		{path: nodesPath, blocks: []seen{
			{"Add a node", "vault operator raft join -address=https://vault-3.example.com:8200 https://vault-0.example.com:8200", []string{`^Joined +true$`}, nil},
			unsealBlock("Add a node", "vault-3"),
			{"Add a node", listPeers, []string{`^vault-3 +\S+ +follower +true$`}, nil},
			{"Remove a node", "vault operator raft remove-peer vault-3", []string{`^Peer removed successfully!$`}, nil},
			{"Remove a node", listPeers, []string{`^vault-2 `}, nil},
			{replace, "ssh vault-2 sudo mkdir -m 700 /var/lib/strongroom/replaced &&", []string{`^Peer removed successfully!$`}, nil},
			unsealBlock(replace, "vault-2"),
			{replace, listPeers, []string{`^vault-2 +\S+ +follower +true$`}, nil},
			{"Remove dead nodes automatically", "vault operator raft autopilot set-config -cleanup-dead-servers=true -dead-server-last-contact-threshold=24h -min-quorum=3",
				[]string{`^Cleanup Dead Servers +true$`}, nil},
		}},
	}
}

// keyRunbooks replace keys, and rotate the audit log. Later runbooks use the new unseal keys.
func keyRunbooks() []runbook {
	const root, rekey, ca = "Generate a root token", "Replace the unseal keys (rekey)", "Rotate the cluster CA"
	saveNewKeys := func(_ *testing.T, o *operations, output string) {
		o.shares("NEW_UNSEAL_KEY", find(`^Key \d: (\S+)$`, output))
	}
	useNewKeys := func(_ *testing.T, o *operations, _ string) {
		for i := range 5 {
			now := strings.NewReplacer(o.pairs...).Replace(fmt.Sprintf("<NEW_UNSEAL_KEY_%d>", i+1))
			o.pairs = append([]string{fmt.Sprintf("<UNSEAL_KEY_%d>", i+1), now}, o.pairs...)
		}
	}
	return []runbook{
		{path: "../../../docs/operations/keys.md", blocks: []seen{
			{root, "vault operator generate-root -init", []string{`^OTP +\S+$`}, captureValue("OTP", `^OTP +(\S+)$`)},
			{root, "vault operator generate-root <UNSEAL_KEY_1>", []string{`^Encoded Token +\S+$`}, captureValue("ENCODED_TOKEN", `^Encoded Token +(\S+)$`)},
			{root, "vault operator generate-root -decode=<ENCODED_TOKEN> -otp=<OTP>", []string{`\Ahvs\.\w+\n\z`}, nil},
			{rekey, "vault operator rekey -init -key-shares=5 -key-threshold=3 -verify", []string{`^Rekey Progress +0/3$`}, nil},
			{rekey, "vault operator rekey <UNSEAL_KEY_1>", []string{`(^Key [1-5]: \S+\n){5}`}, saveNewKeys},
			{rekey, "vault operator rekey -verify <NEW_UNSEAL_KEY_1>", []string{`(?i)verif`}, useNewKeys},
			{"Rotate the encryption key", "vault operator rotate", []string{`^Key Term +2$`}, nil},
			{ca, "vault operator raft rotate-ca", []string{`^phase +\w+$`}, nil},
			{ca, "vault operator raft rotate-ca -status", []string{`^phase +idle$`, `^waiting_for +\[\]$`}, nil},
		}},
		{path: "../../../docs/operations/audit.md", blocks: []seen{
			{"Enable an audit device", "vault audit list", []string{`^main/ +file +n/a$`}, nil},
			{"Rotate the file", "ssh vault-0 sudo mv /var/log/strongroom/audit.log /var/log/strongroom/audit.log.1", []string{nothing}, nil},
			{"Rotate the file", "ssh vault-0 sudo ls /var/log/strongroom", []string{`\Aaudit\.log\s+audit\.log\.1\n\z`}, nil},
		}},
	}
}

// recoveryRunbooks take a snapshot, restore it, and recover from the loss of two nodes.
func recoveryRunbooks() []runbook {
	const directory, newCluster = "Back up to a directory", "Restore to a new cluster"
	checkCanary := alsoType("vault kv get secret/canary", `^sings +yes$`)
	loseTwoNodes := func(_ *testing.T, o *operations, _ string) {
		o.servers.Nodes[1].Kill()
		o.servers.Nodes[2].Kill()
	}
	return []runbook{
		{path: backupPath, blocks: []seen{
			{"Save a snapshot to a file", "vault operator raft snapshot save backup.snap", []string{`^Cluster ID +\S+$`}, alsoType("vault kv put secret/canary sings=no", `^Success!`)},
			{directory, "vault write sys/storage/raft/snapshot-auto/config/daily storage_type=local path_prefix=/var/backups/strongroom interval=24h retain=7", []string{`^Success! `}, nil},
			{directory, "vault read sys/storage/raft/snapshot-auto/status/daily", []string{`^consecutive_errors +0$`, `^last_snapshot_url +\S*/vault-snapshot\S+$`}, nil},
			{"Roll back a running cluster", "vault operator raft snapshot restore backup.snap", []string{`\AThe restored snapshot was taken at .* ago\.\s*\z`}, checkCanary},
			{newCluster, "vault operator raft snapshot restore -address=https://new-0.example.com:8200 backup.snap", []string{`the server is sealed now`}, nil},
			unsealBlock(newCluster, "new-0"),
			{newCluster, "vault kv get -address=https://new-0.example.com:8200 secret/canary", []string{`^sings +yes$`}, nil},
		}},
		{path: nodesPath, before: loseTwoNodes, blocks: []seen{
			{"1. Stop all nodes", "ssh vault-0 sudo systemctl stop strongroom", []string{nothing}, nil},
			{"2. List the survivors in peers.json", "ssh vault-0 sudo tee /var/lib/strongroom/raft/peers.json <<'END'", []string{`"id": "vault-0"`}, nil},
			{"3. Start and unseal the survivors", "ssh vault-0 sudo systemctl start strongroom", []string{unsealedByThreeKeys}, nil},
			{"4. Check the cluster", listPeers, []string{`\ANode +.*\n.*\nvault-0 +\S+ +leader +true\n\z`}, checkCanary},
		}},
	}
}
