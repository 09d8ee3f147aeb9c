package httpapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/node"
	observed "github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const historyPath = "sys/metrics/history"

// withHistory takes a sample each second. The telemetry settings hide all metrics, which must not affect it.
func withHistory(c *node.Config) {
	c.History = observed.NewRecorder(time.Second)
	c.Session.Metrics = metrics.New(metrics.Options{HideOthers: true})
}

func readHistory(p *peer, token string) observed.Report {
	p.t.Helper()
	var resp struct{ Data observed.Report }
	if err := json.Unmarshal([]byte(p.want(200, "", "GET", historyPath, token, "")), &resp); err != nil {
		p.t.Fatal(err)
	}
	return resp.Data
}

// awaitHistory returns a report that covers all requests so far.
func awaitHistory(p *peer, token string) (r observed.Report) {
	p.t.Helper()
	now := time.Now().Unix()
	poll.Until(p.t, "the report covers the present", func() bool {
		r = readHistory(p, token)
		return r.Start+int64(len(r.Requests)-1)*r.Interval > now+1
	})
	return r
}

func total(values []*uint64) (sum uint64) {
	for _, v := range values {
		if v != nil {
			sum += *v
		}
	}
	return sum
}

func newest[T any](values []*T) string {
	if v := values[len(values)-1]; v != nil {
		return fmt.Sprint(*v)
	}
	return "gap"
}

// nodeSummary has the state, the newest request count and the newest lag of each node.
func nodeSummary(r observed.Report) string {
	var parts []string
	for _, n := range r.Nodes {
		parts = append(parts, fmt.Sprintf("%s %s %s %s", n.ID, n.State, newest(n.Requests), newest(n.Lag)))
	}
	return strings.Join(parts, ", ")
}

func awaitNodes(p *peer, token, want string) {
	p.t.Helper()
	last := ""
	poll.Until(p.t, want, func() bool {
		if got := nodeSummary(readHistory(p, token)); got != last {
			p.t.Log(got)
			last = got
		}
		return last == want
	})
}

func TestHistoryCountsEachRequestOnceOnAnyNode(t *testing.T) {
	t.Parallel()
	peers, _, root := three(t, withHistory)
	before := awaitHistory(peers[0], root)

	peers[0].want(403, "", "GET", "secret/data/a", "hvs.wrong", "")
	for range 3 { // forwarded to the active node
		peers[1].want(200, "", "POST", "auth/token/create", root, `{"ttl":"1h"}`)
	}
	peers[1].want(400, "", "POST", "sys/policy/x", root, `{"policy":"?"}`)
	peers[2].want(404, "", "GET", "secret/data/a", root, "")
	peers[2].want(429, "", "GET", "sys/health", "", "")
	peers[0].want(403, "", "GET", "sys/doctor", "", "")
	peers[0].want(200, "", "GET", "sys/storage/raft/snapshot", root, "")

	awaitHistory(peers[0], root)
	for _, p := range peers {
		r := readHistory(p, root)
		got := []uint64{total(r.Requests) - total(before.Requests), total(r.Denied) - total(before.Denied),
			total(r.ClientErrors) - total(before.ClientErrors), total(r.ServerErrors) - total(before.ServerErrors)}
		for i, n := range r.Nodes {
			got = append(got, total(n.Requests)-total(before.Nodes[i].Requests))
		}
		if want := []uint64{6, 1, 2, 0, 1, 4, 1}; !slices.Equal(got, want) {
			t.Errorf("%s: requests, denied, 4xx, 5xx and the requests of each node are %v, want %v", p.config.NodeID, got, want)
		}
	}
	poll.Until(t, "three leases", func() bool {
		r := readHistory(peers[2], root)
		return newest(r.Leases) == "3" && newest(r.Tokens) == "3"
	})
}

func TestHistoryNamesMissingNodes(t *testing.T) {
	t.Parallel()
	peers, _, root := three(t, withHistory)
	awaitNodes(peers[1], root, "n0 active 0 gap, n1 standby 0 0, n2 standby 0 0")

	peers[2].want(204, "", "PUT", "sys/seal", root, "")
	before := awaitHistory(peers[1], root)
	peers[2].want(503, "sealed", "GET", "secret/data/a", root, "")
	peers[2].want(503, "sealed", "PUT", "sys/storage/raft/bootstrap/challenge", "", "{}")
	peers[2].want(503, "sealed", "GET", historyPath, root, "")
	if n := total(awaitHistory(peers[1], root).ServerErrors) - total(before.ServerErrors); n != 1 {
		t.Errorf("%d server errors of the sealed node, want 1", n)
	}
	awaitNodes(peers[1], root, "n0 active 0 gap, n1 standby 0 0, n2 sealed gap 0")

	peers[2].stop()
	poll.Until(t, "n2 is unreachable", func() bool {
		return strings.HasPrefix(nodeSummary(readHistory(peers[1], root)), "n0 active 0 gap, n1 standby 0 0, n2 unreachable gap ")
	})
}

// Nobody reads the history before the node dies.
func TestHistoryOutlivesANode(t *testing.T) {
	t.Parallel()
	for name, dead := range map[string]int{"active": 0, "standby": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			peers, shares, root := three(t, withHistory)
			peers[dead].want(403, "", "GET", "secret/data/a", "hvs.wrong", "")
			for _, p := range []*peer{peers[1], peers[2-dead]} {
				poll.Until(t, "the sample is copied", func() bool {
					return slices.ContainsFunc(p.config.History.Peers.Series(peers[dead].config.NodeID).Samples, func(s observed.Sample) bool { return s.Denied > 0 })
				})
			}
			peers[dead].stop()
			var lag uint64
			for _, p := range []*peer{peers[1], peers[2-dead], peers[dead]} {
				if p != peers[dead] {
					lag = awaitMoreLag(p, root, dead, lag)
					p.stop()
				}
				withHistory(&p.config) // a restart loses the memory
				p.start()
				p.unseal(shares)
				poll.Until(t, "an active node", func() bool {
					return slices.ContainsFunc([]*peer{peers[1], peers[2-dead], p}, func(p *peer) bool { return p.node.Session() != nil })
				})
				if n := total(awaitHistory(p, root).Denied); n != 1 {
					t.Errorf("%s shows %d denied requests after its restart, want 1", p.config.NodeID, n)
				}
			}
		})
	}
}

// awaitMoreLag writes once, and returns the lag of a node when it exceeds before.
func awaitMoreLag(p *peer, token string, node int, before uint64) (lag uint64) {
	p.t.Helper()
	p.want(200, "", "GET", "auth/token/lookup-self", token, "") // waits for a new leader; a write to the lost one is not repeated
	p.want(200, "", "POST", "auth/token/create", token, "{}")
	poll.Until(p.t, "the lag grows", func() bool {
		values := readHistory(p, token).Nodes[node].Lag
		lag = total(values[len(values)-1:])
		return lag > before
	})
	return lag
}

func TestHistoryNeedsItsOwnGrantInTheRootNamespace(t *testing.T) {
	t.Parallel()
	p := cluster(t, 1, withHistory)[0]
	shares, root := p.initialize()
	p.unseal(shares)
	tokenFor := func(name, path string) string {
		p.want(204, "", "PUT", "sys/policies/acl/"+name, root, fmt.Sprintf(`{"policy":"path \"%s\" { capabilities = [\"read\"] }"}`, path))
		var resp struct {
			Auth struct {
				Token string `json:"client_token"`
			}
		}
		if err := json.Unmarshal([]byte(p.want(200, "", "POST", "auth/token/create", root, `{"policies":["`+name+`"]}`)), &resp); err != nil {
			t.Fatal(err)
		}
		return resp.Auth.Token
	}
	p.want(403, "permission denied", "GET", historyPath, "", "")
	p.want(403, "permission denied", "GET", historyPath, tokenFor("scraper", "sys/metrics"), "")
	p.want(200, `"node_id":"n0"`, "GET", historyPath, tokenFor("viewer", historyPath), "")
	p.want(200, "", "POST", "sys/namespaces/team", root, "{}")
	p.want(404, "unsupported path", "GET", "team/"+historyPath, root, "")
}
