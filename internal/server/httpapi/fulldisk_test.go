package httpapi_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage"
)

func TestFullDiskIsNamed(t *testing.T) {
	t.Parallel()
	peers, faults, root := threeWithFaults(t)
	for _, f := range faults {
		f.dataFull.Store(true)
	}

	for _, path := range []string{"sys/health", "sys/seal-status"} {
		if body := peers[0].want(200, "n0, the data disk is full", "GET", path, "", ""); strings.Contains(body, "/private") {
			t.Errorf("%s reveals the directory: %s", path, body)
		}
	}
	peers[0].want(200, "0 of 3 voters are ready, and requests may already fail. It reports: the disk of /private/data is full", "GET", "sys/doctor", root, "")

	faults[0].auditFull.Store(true)
	peers[0].want(500, "audit file's disk is full", "GET", "secret/data/a", "", "")

	peers[1].stop()
	peers[0].node.Member().Port.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	resp := httptest.NewRecorder()
	peers[2].serve.Load().ServeHTTP(resp, httptest.NewRequestWithContext(ctx, "GET", "/v1/sys/mounts", nil))
	if body := resp.Body.String(); !strings.Contains(body, "node not found") || !strings.Contains(body, "n2, the data disk is full") {
		t.Errorf("without an active node: %s", body)
	}
}

// fullDiskEngine fails writes as the store does on a full disk.
type fullDiskEngine struct{}

func (fullDiskEngine) Routes() (routes []engine.Route) {
	full := &health.Fault{Kind: health.DiskFull, Message: "the disk of /data is full"}
	for path, err := range map[string]error{
		"refused":    full,
		"not-leader": fmt.Errorf("%w: %w", storage.ErrNotLeader, full),
		"unknown":    fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, full),
	} {
		write := func(context.Context, *engine.Request) (*engine.Response, error) { return nil, err }
		routes = append(routes, engine.Route{Path: path, Write: write})
	}
	return routes
}

func TestFullDiskRefusesWrites(t *testing.T) {
	t.Parallel()
	p := cluster(t, 1, func(c *node.Config) {
		c.Session.Types["full"] = mount.Type{Factory: func(engine.Env) (engine.Engine, error) { return fullDiskEngine{}, nil }}
	})[0]
	shares, root := p.initialize()
	p.unseal(shares)
	p.want(204, "", "POST", "sys/mounts/full", root, `{"type":"full"}`)

	p.want(503, "/data is full; nothing was written", "PUT", "full/refused", root, "{}")
	p.want(503, "/data is full", "PUT", "full/not-leader", root, "{}")
	p.want(500, "/data is full; the write may or may not", "PUT", "full/unknown", root, "{}")
}
