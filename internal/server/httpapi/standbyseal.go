package httpapi

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/request/gateway"
)

// sealStandby seals this standby after the leader authorizes the caller. Vault's API can seal only the active node.
func (h *Handler) sealStandby(x *exchange) {
	query := *x
	query.path = "sys/capabilities-self"
	query.body = []byte(`{"paths":["sys/seal"]}`)
	query.r = x.r.Clone(x.ctx)
	query.r.Header.Del(wrapHeader)
	query.r.Header.Del("X-Vault-No-Request-Forwarding") // the client would follow the redirect, and mistake its response for a seal
	query.r.Method = http.MethodPost
	query.r.URL.Path = "/v1/" + query.path
	query.r.URL.RawPath = ""
	query.r.URL.RawQuery = ""

	response := &recorder{header: http.Header{}}
	query.w = response
	if handled := h.forward(&query); !handled {
		h.dispatch(&query)
	}
	if response.code != http.StatusOK {
		response.replay(x.w)
		return
	}

	var got struct {
		Capabilities []string `json:"capabilities"`
	}
	if err := json.Unmarshal(response.body.Bytes(), &got); err != nil {
		response.replay(x.w)
		return
	}

	isRoot := slices.Contains(got.Capabilities, "root")
	hasSudoUpdate := slices.Contains(got.Capabilities, "update") && slices.Contains(got.Capabilities, "sudo")
	if !isRoot && !hasSudoUpdate {
		h.respondError(x.w, x.id, gateway.ErrForbidden)
		return
	}

	seal := func(x *exchange) error { return done(x, h.node.Unsealer.Seal(x.ctx)) }
	var err error
	if s := h.node.Reader(); s != nil {
		err = recorded(x, s, false, seal)
	} else {
		err = seal(x)
	}
	if err != nil {
		h.respondError(x.w, x.id, err)
	}
}
