package kubectl

import (
	"context"
	"math"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/client/denial"
)

// haltDenied stops the walk at a missing capability that --login found, and adds the server's explanation, if any.
func (w *walk) haltDenied(ctx context.Context, client *vault.Client, at *account, path, capability, message string) {
	if w.stop <= atPolicy { // the walk has already halted at this step or an earlier one
		return
	}

	request := denial.Request{Namespace: at.serverNamespace, Path: path, Capability: capability}
	response, err := client.Logical().ReadRawWithDataWithContext(ctx, denial.ExplainPath, request.Query())
	if response != nil {
		defer func() { _ = response.Body.Close() }()
	}

	if err != nil {
		w.halt(atPolicy, message)
		return
	}

	var body struct{ Data accessreport.Explanation }
	if err := response.DecodeJSON(&body); err == nil {
		role := denial.Role{Namespace: at.serverNamespace, Method: at.method, Mount: at.mount, Name: at.role}
		message = denial.Explain(body.Data, role, request).AppendTo(message, math.MaxInt)
	}
	w.halt(atPolicy, message)
}
