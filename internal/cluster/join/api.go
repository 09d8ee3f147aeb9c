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

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/usertext"
)

// TLS is how a joining node trusts the API of the one it asks: by the CAs in
// ca (PEM; "": the system's), showing the client certificate in cert and key.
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

// client is for one request to the target's API.
func (t Target) client() *http.Client {
	transport := &http.Transport{TLSClientConfig: t.TLS, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	return &http.Client{Transport: transport, Timeout: 5 * time.Second}
}

// callAPI posts in to path of target and decodes "data" of the answer.
func callAPI(ctx context.Context, target Target, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, strings.TrimSuffix(target.LeaderAPIAddr, "/")+"/v1/"+path, bytes.NewReader(body))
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
	return member.ReadAnswer(resp, &struct {
		Data any `json:"data"`
	}{out})
}

// apiError is an answer of this API to a request that failed.
type apiError struct {
	status int
	text   string
}

// Error implements error.
func (e *apiError) Error() string { return e.text }

// readError is what this API says of a request that failed. Of any other server's answer
// it shows the status alone. Whoever tells this node where to ask must not read through
// it what only this node can reach.
func readError(resp *http.Response) error {
	defer resp.Body.Close()
	var said struct {
		Errors []string `json:"errors"`
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, 64<<10)).Decode(&said); err != nil {
		return &apiError{resp.StatusCode, resp.Status}
	}
	return &apiError{resp.StatusCode, resp.Status + ": " + strings.Join(said.Errors, "; ")}
}
