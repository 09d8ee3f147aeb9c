package httpapi

import (
	"encoding/json"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/membership"
	"github.com/strongroom/strongroom/internal/engine"
)

// serveBootstrap serves a joining node, whose challenge response replaces a token.
func serveBootstrap(a *membership.Admission) func(x *exchange) error {
	return func(x *exchange) error {
		if !isWrite(x.r.Method) {
			return engine.ErrUnsupported
		}
		switch strings.TrimPrefix(x.path, "sys/storage/raft/bootstrap/") {
		case "challenge":
			// server_id is accepted for Vault compatibility, but ignored: the caller is not yet authenticated.
			if _, err := decodeRequest[struct {
				ServerID string `json:"server_id"`
			}](x); err != nil {
				return err
			}
			out, err := a.Challenge(x.ctx)
			if err != nil {
				return err
			}
			writeJSON(x.w, http.StatusOK, map[string]any{"data": out})
		case "answer":
			var answer cluster.Answer
			if err := json.Unmarshal(x.body, &answer); err != nil {
				return engine.Invalidf("the response to a join challenge is malformed")
			}
			out, err := a.Admit(x.ctx, answer)
			if err != nil {
				return err
			}
			writeJSON(x.w, http.StatusOK, map[string]any{"data": out})
		default:
			return engine.Errorf(engine.NotFound, "unsupported path")
		}
		return nil
	}
}
