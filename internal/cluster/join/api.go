package join

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/usertext"
)

// TLS returns the configuration for calling a target's API. ca, cert and key are PEM. An empty ca selects the system's CAs.
func TLS(serverName, ca, cert, key string) (*tls.Config, error) {
	t := &tls.Config{ServerName: serverName, MinVersion: tls.VersionTLS12}
	if ca != "" {
		pool, err := usertext.CertPool(ca, usertext.Servers)
		if err != nil {
			return nil, fmt.Errorf("leader_ca_cert: %w", err)
		}
		t.RootCAs = pool
	}

	if cert == "" && key == "" {
		return t, nil
	}
	if cert == "" || key == "" {
		return nil, errors.New("a client certificate needs both leader_client_cert and leader_client_key")
	}

	pair, err := usertext.ParseKeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("leader_client_cert and leader_client_key are not a matching PEM certificate and key: %w", err)
	}
	t.Certificates = []tls.Certificate{pair}
	return t, nil
}

// client returns a client for a single request.
func (t Target) client() *http.Client {
	transport := &http.Transport{TLSClientConfig: t.TLS, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	return &http.Client{Transport: transport, Timeout: 5 * time.Second}
}

// callAPI sends in to path on target, and decodes the response's "data" into out.
func callAPI(ctx context.Context, target Target, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}

	endpoint := strings.TrimSuffix(target.LeaderAPIAddr, "/") + "/v1/" + path
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, endpoint, bytes.NewReader(body))
	if err != nil {
		return err
	}

	resp, err := target.client().Do(req)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return readError(resp)
	}

	return rpc.ReadResponse(resp, &struct {
		Data any `json:"data"`
	}{out})
}

// apiError is an error response from a target.
type apiError struct {
	status int
	text   string
}

func (e *apiError) Error() string { return e.text }

// readError returns the errors in a Vault API response. For any other body, it returns only the status. Otherwise,
// whoever chooses the join address could read services that only this node can reach (SSRF).
func readError(resp *http.Response) error {
	defer resp.Body.Close()

	var body struct {
		Errors []string `json:"errors"`
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, 64<<10)).Decode(&body); err != nil {
		return &apiError{resp.StatusCode, resp.Status}
	}
	return &apiError{resp.StatusCode, resp.Status + ": " + strings.Join(body.Errors, "; ")}
}
