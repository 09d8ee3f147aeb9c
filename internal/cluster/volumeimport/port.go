package volumeimport

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/tcpport"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// Until a node is in the new cluster, it serves the in-place import protocol on its cluster port. Peers connect to the address
// that Vault's Raft configuration lists for the node. Both sides use TLS to prove that they have data from the same Vault cluster.
// No unseal key is ever sent.
const (
	statusPath = "/in-place/v1/status"
	dataPath   = "/in-place/v1/data"
	joinPath   = "/in-place/v1/join"

	certName = "strongroom-in-place"

	peerTimeout = 10 * time.Second // time limit for connecting, and for receiving the response headers
	maxMessage  = 1 << 20
)

// These errors describe a peer that responds on its cluster port, but cannot take part in the import.
var (
	errDifferentData = errors.New("it responds, but its data does not match this node's; " +
		"one of the two nodes missed a rekey or has another cluster's data")
	errAlreadyMember = errors.New("it belongs to a Strongroom cluster")
	errOtherProcess  = errors.New("it still runs Vault or another process")
)

// status is the state that a node reports to its peers.
type status struct {
	NodeID    string `json:"node_id"`
	Importing bool   `json:"importing,omitempty"`
	Stale     bool   `json:"stale,omitempty"`
	raftState
}

type joinRequest struct {
	APIAddr string `json:"api_addr"`
}

// tlsConfig returns a TLS configuration that accepts a peer only if the peer has the same key as this node. Each node derives that
// key from Vault's data.
func (d *vaultData) tlsConfig() (*tls.Config, error) {
	public := d.peerKey.Public().(ed25519.PublicKey)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: certName}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, d.peerKey)
	if err != nil {
		return nil, fmt.Errorf("inplace: %w", err)
	}

	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: d.peerKey}},
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // VerifyConnection pins the key instead
		SessionTicketsDisabled: true,
		VerifyConnection: func(s tls.ConnectionState) error {
			switch cert := s.PeerCertificates[0]; {
			case public.Equal(cert.PublicKey):
				return nil
			case cert.Subject.CommonName == certName:
				return errDifferentData
			case cluster.IsNodeCertificate(cert):
				return errAlreadyMember
			}
			return errOtherProcess
		},
	}, nil
}

// Listen serves peers at address until stop is called. When a peer announces that it has created the new cluster, the listener calls
// join with that peer's API address.
func (v *Volume) Listen(address string, self LocalNode, join func(ctx context.Context, apiAddr string)) (stop func(), err error) {
	hasRaftData := v != nil && v.data != nil && v.data.storage == vaultstorage.Raft
	if address == "" || !hasRaftData {
		return func() {}, nil
	}

	config, err := v.data.tlsConfig()
	if err != nil {
		return nil, err
	}
	listener, err := tcpport.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("cluster port: %w", err)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET "+statusPath, func(w http.ResponseWriter, _ *http.Request) {
		json.NewEncoder(w).Encode(v.status(self))
	})
	mux.HandleFunc("GET "+dataPath, func(w http.ResponseWriter, _ *http.Request) {
		http.NewResponseController(w).Flush()
		err := v.data.streamRecords(func(r io.Reader) error {
			_, err := io.Copy(w, r)
			return err
		})
		if err != nil {
			panic(http.ErrAbortHandler)
		}
	})
	mux.HandleFunc("POST "+joinPath, func(w http.ResponseWriter, r *http.Request) {
		var req joinRequest
		if err := json.NewDecoder(io.LimitReader(r.Body, maxMessage)).Decode(&req); err != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		join(r.Context(), req.APIAddr)
	})

	server := &http.Server{Handler: mux, ReadHeaderTimeout: peerTimeout, IdleTimeout: peerTimeout, ErrorLog: log.New(io.Discard, "", 0)}
	done := make(chan struct{})
	go func() {
		defer close(done)
		server.Serve(tls.NewListener(listener, config)) // Serve closes the listener before returning
	}()
	return func() {
		server.Close()
		<-done
	}, nil
}

type LocalNode struct{ NodeID, ClusterAddr string }

// status describes this node. It reports the node ID from Vault's Raft configuration, even if this server is configured with a
// different ID.
func (v *Volume) status(self LocalNode) status {
	s := status{NodeID: self.NodeID, Importing: v.importing.Load(), Stale: v.stale, raftState: v.data.raft}
	if s.hasMember(self.NodeID) {
		return s
	}

	stored, _ := readNodeID(v.root) // Vault writes no node-id file if its configuration sets node_id
	if s.hasMember(stored) {
		s.NodeID = stored
		return s
	}

	for _, m := range s.Members {
		if m.Address == self.ClusterAddr {
			s.NodeID = m.ID
		}
	}
	return s
}

// doRequest sends one request to the cluster port at address. The caller must close the returned response body.
func (d *vaultData) doRequest(ctx context.Context, method, address, path string, body io.Reader) (io.ReadCloser, error) {
	config, err := d.tlsConfig()
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, "https://"+address+path, body)
	if err != nil {
		return nil, err
	}

	transport := &http.Transport{
		TLSClientConfig:       config,
		DisableKeepAlives:     true,
		DialContext:           (&net.Dialer{Timeout: peerTimeout}).DialContext,
		TLSHandshakeTimeout:   peerTimeout,
		ResponseHeaderTimeout: peerTimeout,
	}
	resp, err := transport.RoundTrip(req)
	// "remote error" means that the peer sent a TLS alert. A peer that still runs Vault rejects our handshake this way, before it
	// sends its certificate.
	if alert, ok := errors.AsType[*net.OpError](err); ok && alert.Op == "remote error" {
		return nil, errOtherProcess
	}
	if err != nil {
		return nil, err
	}

	if resp.StatusCode != http.StatusOK {
		resp.Body.Close()
		return nil, fmt.Errorf("it responded with %s", resp.Status)
	}
	return resp.Body, nil
}

func (d *vaultData) fetchStatus(ctx context.Context, m raftMember) (status, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()

	body, err := d.doRequest(ctx, http.MethodGet, m.Address, statusPath, nil)
	if err != nil {
		return status{}, err
	}
	defer body.Close()

	var s status
	if err := json.NewDecoder(io.LimitReader(body, maxMessage)).Decode(&s); err != nil {
		return status{}, err
	}
	if s.NodeID != m.ID {
		return status{}, fmt.Errorf("a different node, %q, responds at that address", s.NodeID)
	}
	return s, nil
}
