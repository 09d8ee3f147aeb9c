package sysapi

import (
	"context"
	"net/http"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// InitRequest is the body of sys/init, with the field that the client library lacks.
type InitRequest struct {
	api.InitRequest
	Force bool `json:"force,omitempty"`
}

// initResponse is the response of sys/init, with the field that the client library lacks.
type initResponse struct {
	api.InitResponse
	KeysAlsoUnseal bool `json:"keys_also_unseal"`
}

func PostInit(ctx context.Context, client *api.Client, request *InitRequest) (out initResponse, err error) {
	if timeout := client.ClientTimeout(); timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	// WriteRaw cancels the request before its body is read, which could lose the keys.
	err = cli.RequestJSON(ctx, client, http.MethodPut, "sys/init", request, &out)
	return out, err
}
