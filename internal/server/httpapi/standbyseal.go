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
	ask.r.Method, ask.r.URL.Path, ask.r.URL.RawQuery, ask.r.URL.RawPath = http.MethodPost, "/v1/"+ask.path, "", ""
	answer := &recorder{header: http.Header{}}
	ask.w = answer
	if !h.forward(&ask) {
		h.dispatch(&ask)
	}
	var got struct {
		Capabilities []string `json:"capabilities"`
	}
	if answer.code != http.StatusOK || json.Unmarshal(answer.body.Bytes(), &got) != nil {
		answer.replay(x.w)
		return
	}
	if !slices.Contains(got.Capabilities, "root") && !(slices.Contains(got.Capabilities, "update") && slices.Contains(got.Capabilities, "sudo")) {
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
