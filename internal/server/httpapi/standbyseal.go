package httpapi

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/request/gateway"
)

// sealStandby seals this standby after the leader authorizes the caller. Vault's API can seal only the active node.
func (h *Handler) sealStandby(x *exchange) {
	ask := *x
	ask.path = "sys/capabilities-self"
	ask.body = []byte(`{"paths":["sys/seal"]}`)
	ask.r = x.r.Clone(x.ctx)
	ask.r.Header.Del(wrapHeader)
	ask.r.Header.Del("X-Vault-No-Request-Forwarding") // the client would follow the redirect, and mistake its response for a seal
	ask.r.Method = http.MethodPost
	ask.r.URL.Path = "/v1/" + ask.path
	ask.r.URL.RawPath = ""
	ask.r.URL.RawQuery = ""

	response := &recorder{header: http.Header{}}
	ask.w = response
	if handled := h.forward(&ask); !handled {
		h.dispatch(&ask)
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
