package diagnose

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// probeTimeout limits each connection and request.
const probeTimeout = 5 * time.Second

func dial(ctx context.Context, address string) error {
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// nodeState is what a server reports without a token.
type nodeState struct {
	Initialized   bool   `json:"initialized"`
	Sealed        bool   `json:"sealed"`
	SealType      string `json:"type"`
	Migration     bool   `json:"migration"`
	ClusterID     string `json:"cluster_id"`
	LeaderCluster string `json:"leader_cluster_address"`

	skew time.Duration // lower bound of its clock's offset; positive if it is ahead
}

func (s nodeState) String() string {
	switch {
	case !s.Initialized:
		return "not initialized"
	case s.Sealed:
		return "sealed"
	}
	return "unsealed"
}

func readState(ctx context.Context, base string, config *tls.Config) (nodeState, error) {
	var s nodeState
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
	sent := time.Now()
	header, err := getJSON(ctx, transport, base+"/v1/sys/seal-status", &s)
	if err != nil {
		return s, err
	}
	if s.SealType == "" {
		return s, errors.New("the response is not a seal status")
	}

	if date, err := http.ParseTime(header.Get("Date")); err == nil { // taken during the request, and truncated to seconds
		ahead := max(time.Until(date), 0)
		behind := min(date.Add(time.Second).Sub(sent), 0)
		s.skew = ahead + behind
	}

	if s.Initialized && !s.Sealed {
		_, err = getJSON(ctx, transport, base+"/v1/sys/leader", &s)
	}
	return s, err
}

func getJSON(ctx context.Context, transport http.RoundTripper, url string, out any) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("X-Vault-Request", "true")

	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s returned status %d", url, resp.StatusCode)
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(out); err != nil {
		return nil, fmt.Errorf("%s did not return the expected JSON", url)
	}
	return resp.Header, nil
}
