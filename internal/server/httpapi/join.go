package httpapi

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/request/sys"
)

// joinRequest is the body of sys/storage/raft/join
// (https://developer.hashicorp.com/vault/api-docs/system/storage/raft).
type joinRequest struct {
	LeaderAPIAddr       string `json:"leader_api_addr"`
	LeaderCACert        string `json:"leader_ca_cert"` // PEM, as the next two
	LeaderClientCert    string `json:"leader_client_cert"`
	LeaderClientKey     string `json:"leader_client_key"`
	LeaderTLSServerName string `json:"leader_tls_servername"`
	AutoJoin            string `json:"auto_join"`
	AutoJoinScheme      string `json:"auto_join_scheme"`
	AutoJoinPort        int    `json:"auto_join_port"`
	Retry               bool   `json:"retry"`
	NonVoter            bool   `json:"non_voter"`
}

// serveJoin joins this uninitialized node to a cluster. It needs no token: the cluster verifies the node,
// and anyone who can reach the node could also initialize it.
func (h *Handler) serveJoin(w http.ResponseWriter, r *http.Request) {
	if !isWrite(r.Method) {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}
	var req joinRequest
	if !decodeBody(w, r, &req) {
		return
	}
	target, problem := req.target()
	if problem != "" {
		writeErrors(w, http.StatusBadRequest, problem)
		return
	}
	joined, err := h.node.Joiner.Join(r.Context(), join.Order{Target: target, NonVoter: req.NonVoter, Retry: req.Retry})
	if err != nil {
		h.respondError(w, "join", err)
		return
	}
	writeJSON(w, http.StatusOK, sys.Joined{Joined: joined})
}

// target is whom to ask; problem says what is wrong with the request.
func (q joinRequest) target() (_ join.Target, problem string) {
	t, err := join.TLS(q.LeaderTLSServerName, q.LeaderCACert, q.LeaderClientCert, q.LeaderClientKey)
	if err != nil {
		return join.Target{}, err.Error()
	}
	if q.AutoJoin != "" {
		if q.LeaderAPIAddr != "" {
			return join.Target{}, "leader_api_addr and auto_join cannot both be set: keep one"
		}
		if join.ReadsFile(q.AutoJoin) {
			return join.Target{}, "auto_join: a join request may not name a file on the server; you can use kubeconfig only in a retry_join block of the server's configuration"
		}
		target, err := join.Discover(q.AutoJoin, q.AutoJoinScheme, q.AutoJoinPort, t)
		if err != nil {
			return target, err.Error()
		}
		return target, ""
	}
	u, err := url.Parse(q.LeaderAPIAddr)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.ForceQuery || u.Fragment != "" || u.User != nil {
		return join.Target{}, "leader_api_addr must be the full address of a node of the cluster, such as https://vault-0.example.com:8200"
	}
	return join.Target{LeaderAPIAddr: strings.TrimRight(q.LeaderAPIAddr, "/"), TLS: t}, ""
}
