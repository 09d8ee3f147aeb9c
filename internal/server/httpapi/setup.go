package httpapi

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"net/netip"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
)

// The paths in this file are answered in every state of the node, without a
// token (https://developer.hashicorp.com/vault/api-docs/system).

// initRequest is the body of sys/init.
type initRequest struct {
	SecretShares      int      `json:"secret_shares"`
	SecretThreshold   int      `json:"secret_threshold"`
	RecoveryShares    int      `json:"recovery_shares"`
	RecoveryThreshold int      `json:"recovery_threshold"`
	StoredShares      int      `json:"stored_shares"`
	PGPKeys           []string `json:"pgp_keys"`
	RecoveryPGPKeys   []string `json:"recovery_pgp_keys"`
	RootTokenPGPKey   string   `json:"root_token_pgp_key"`
	Force             bool     `json:"force"`
}

func (h *Handler) serveInit(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		if id := h.node.Restorer.EmptyID(); id != "" {
			w.Header().Set(join.EmptyHeader, id)
		}
		writeJSON(w, http.StatusOK, sys.Initialized{Initialized: h.node.State().Initialized})
		return
	}
	if !isWrite(r.Method) {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}
	var req initRequest
	if !decodeBody(w, r, &req) {
		return
	}
	res, err := h.node.Init(r.Context(), founding.InitRequest{Shares: req.SecretShares, Threshold: req.SecretThreshold,
		RecoveryShares: req.RecoveryShares, RecoveryThreshold: req.RecoveryThreshold,
		PGPKeys: req.PGPKeys, RecoveryPGPKeys: req.RecoveryPGPKeys, RootTokenPGPKey: req.RootTokenPGPKey, Force: req.Force})
	if err != nil {
		h.respondError(w, "init", err)
		return
	}
	hexes, b64 := []string{}, []string{}
	for _, share := range res.Shares {
		hexes, b64 = append(hexes, hex.EncodeToString(share)), append(b64, base64.StdEncoding.EncodeToString(share))
	}
	out := sys.Founded{Keys: hexes, KeysB64: b64, RootToken: string(res.RootToken), KeysAlsoUnseal: res.Auto && res.SharesUnseal}
	if res.Recovery {
		out.Keys, out.KeysB64, out.RecoveryKeys, out.RecoveryKeysB64 = []string{}, []string{}, hexes, b64
	}
	writeJSON(w, http.StatusOK, out)
}

func (h *Handler) serveUnseal(w http.ResponseWriter, r *http.Request) {
	if !isWrite(r.Method) {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}
	var req struct {
		Key     string `json:"key"`
		Reset   bool   `json:"reset"`
		Migrate bool   `json:"migrate"`
	}
	if !decodeBody(w, r, &req) {
		return
	}
	if h.node.InPlace.Notice() != nil {
		h.node.Joiner.Invited(r.Context()) // another node may have imported the data just now
	}
	restored := h.node.Restorer.Status()
	switch notice := h.node.InPlace.Notice(); {
	case notice != nil:
		h.respondError(w, "unseal", notice.Err())
		return
	case h.node.Membership.Departure.Removed(): // it would collect keys for nothing
		writeErrors(w, http.StatusBadRequest, removedText)
		return
	case restored != nil && restored.State == restore.Waiting && !h.node.Joiner.Invited(r.Context()) && h.node.Member() == nil: // do not suggest init
		writeErrors(w, http.StatusBadRequest, "Vault is not initialized. "+restored.Text)
		return
	case req.Reset:
		h.node.Unsealer.Reset(shareSource(r))
	case req.Key == "":
		writeErrors(w, http.StatusBadRequest, "'key' must be specified in request body as JSON, or 'reset' set to true")
		return
	default:
		share, err := DecodeShare(req.Key)
		if err == nil {
			err = h.node.Unsealer.Unseal(r.Context(), share, shareSource(r), req.Migrate)
		}
		if err != nil {
			h.respondError(w, "unseal", err)
			return
		}
	}
	if restored != nil && restored.Snapshot != nil && !h.node.State().Sealed { // with a threshold of one, this is the only response
		h.writeSealStatus(w, "This server now serves "+restored.Snapshot.String()+".")
		return
	}
	h.writeSealStatus(w)
}

// shareSource is who gives a key share, as far as an address tells.
func shareSource(r *http.Request) string {
	at, _ := netip.ParseAddrPort(r.RemoteAddr) // the zero Addr is one giver
	return cluster.Source(at.Addr()).String()
}

var errNoSetup = engine.Errorf(engine.Denied, "this listener does not accept key shares or initialization requests, because it is "+
	"public or has disable_unseal_endpoints: use another listener of this server")

// refuseSetup refuses writes to a path that sets up or unseals the node.
func (h *Handler) refuseSetup(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if isWrite(r.Method) {
			h.respondError(w, r.URL.Path, errNoSetup)
			return
		}
		next(w, r)
	}
}

// DecodeShare decodes a key share from hexadecimal or base64.
func DecodeShare(text string) ([]byte, error) {
	text = strings.TrimSpace(text)
	for _, decode := range []func(string) ([]byte, error){hex.DecodeString, base64.StdEncoding.DecodeString} {
		share, err := decode(text)
		if err == nil {
			return share, nil
		}
		clear(share) // the bytes before the error
	}
	return nil, engine.Invalidf("'key' must be a valid hex or base64 string")
}

func decodeBody(w http.ResponseWriter, r *http.Request, out any) bool {
	if err := json.NewDecoder(r.Body).Decode(out); err != nil {
		writeErrors(w, http.StatusBadRequest, "failed to parse JSON input: the body must be a JSON object of the documented fields")
		return false
	}
	return true
}
