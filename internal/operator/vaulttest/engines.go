package vaulttest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// Engines are what the fake has beside KV: credentials with leases under db/creds/, credentials that it rotates under
// db/static-creds/, and certificates under pki/issue/.
type Engines struct {
	lives func(*token) bool

	mu        sync.Mutex
	ttl       time.Duration // of leases and of certificates
	renewable bool
	leases    map[string]*token // id → whose it is, and ends with
	issued    int
	renewed   int
	rotated   int
	asked     map[string]string // path → last body
	revoked   []string          // serial numbers
}

func newEngines(lives func(*token) bool) *Engines {
	return &Engines{lives: lives, ttl: time.Hour, leases: make(map[string]*token), asked: make(map[string]string)}
}

// SetLeases says how long leases and certificates are, and whether leases can be renewed.
func (e *Engines) SetLeases(ttl time.Duration, renewable bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ttl, e.renewable = ttl, renewable
}

// Rotate makes new credentials under db/static-creds/.
func (e *Engines) Rotate() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.rotated++
}

// Leases lists the leases that live.
func (e *Engines) Leases() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	var live []string
	for id, bearer := range e.leases {
		if e.lives(bearer) {
			live = append(live, id)
		}
	}
	slices.Sort(live)
	return live
}

// Renewals counts the leases' renewals.
func (e *Engines) Renewals() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.renewed
}

// Asked is the last body that was sent to a path.
func (e *Engines) Asked(path string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.asked[path]
}

// Revoked lists the certificates that were revoked.
func (e *Engines) Revoked() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.revoked)
}

// isEngine tells whether a path is of an engine beside KV, or of its leases.
func isEngine(path string) bool {
	return strings.HasPrefix(path, "db/") || strings.HasPrefix(path, "pki/") || strings.HasPrefix(path, "sys/leases/")
}

// serve answers a path that isEngine.
func (e *Engines) serve(w http.ResponseWriter, r *http.Request, bearer *token, path string) {
	text, _ := io.ReadAll(io.LimitReader(r.Body, 1<<20))
	var body struct {
		LeaseID      string `json:"lease_id"`
		SerialNumber string `json:"serial_number"`
		CommonName   string `json:"common_name"`
	}
	_ = json.Unmarshal(text, &body)
	if !bearer.allowsPath(path) {
		refuse(w, http.StatusForbidden, "1 error occurred:\n\t* permission denied\n\n")
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.asked[path] = string(text)
	switch {
	case path == "sys/leases/renew":
		e.renewLease(w, body.LeaseID)
	case path == "sys/leases/revoke":
		delete(e.leases, body.LeaseID)
		w.WriteHeader(http.StatusNoContent)
	case path == "pki/revoke":
		e.revoked = append(e.revoked, body.SerialNumber)
		answer(w, http.StatusOK, map[string]any{"data": map[string]any{"revocation_time": 1}})
	case strings.HasPrefix(path, "pki/"):
		e.issueCertificate(w, body.CommonName)
	case strings.HasPrefix(path, "db/static-creds/"):
		answer(w, http.StatusOK, map[string]any{"request_id": "r", "data": map[string]any{
			"username": "static", "password": fmt.Sprintf("s3cr3t-rotation-%d", e.rotated), "ttl": 1, "rotation_period": 3600,
			"last_vault_rotation": "2026-01-02T03:04:05Z",
		}})
	case strings.HasPrefix(path, "db/"):
		e.issued++
		id := fmt.Sprintf("%s/%d", path, e.issued)
		e.leases[id] = bearer
		answer(w, http.StatusOK, map[string]any{
			"request_id": "r", "lease_id": id, "renewable": e.renewable, "lease_duration": int(e.ttl / time.Second),
			"data": map[string]any{"username": fmt.Sprintf("u%d", e.issued), "password": fmt.Sprintf("s3cr3t-p%d", e.issued)},
		})
	default:
		refuse(w, http.StatusNotFound)
	}
}

func (e *Engines) renewLease(w http.ResponseWriter, id string) {
	if !e.lives(e.leases[id]) || !e.renewable {
		refuse(w, http.StatusBadRequest, "lease not found or lease is not renewable")
		return
	}
	e.renewed++
	answer(w, http.StatusOK, map[string]any{"lease_id": id, "renewable": true, "lease_duration": int(e.ttl / time.Second)})
}

// issueCertificate issues a certificate of its own key, as if there were an authority.
func (e *Engines) issueCertificate(w http.ResponseWriter, name string) {
	e.issued++
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err)
	}
	end := time.Now().Add(e.ttl)
	plan := &x509.Certificate{SerialNumber: big.NewInt(int64(e.issued)), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: time.Now(), NotAfter: end}
	der, err := x509.CreateCertificate(rand.Reader, plan, plan, &key.PublicKey, key)
	if err != nil {
		panic(err)
	}
	private, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		panic(err)
	}
	certificate := strings.TrimSpace(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	answer(w, http.StatusOK, map[string]any{"data": map[string]any{
		"certificate": certificate, "issuing_ca": certificate, "ca_chain": []string{certificate}, "expiration": end.Unix(), "private_key_type": "ec",
		"private_key": strings.TrimSpace(string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: private}))), "serial_number": fmt.Sprintf("00:%02x", e.issued),
	}})
}
