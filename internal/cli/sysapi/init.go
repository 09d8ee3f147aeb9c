package sysapi

import (
	"context"
	"net/http"

	"github.com/hashicorp/vault/api"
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
	req := client.NewRequest(http.MethodPut, "/v1/sys/init")
	if err := req.SetJSONBody(request); err != nil {
		return out, err
	}
	if timeout := client.ClientTimeout(); timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	//lint:ignore SA1019 WriteRaw cancels the request before its body is read, which could lose the keys
	resp, err := client.RawRequestWithContext(ctx, req)
	if err != nil {
		return out, err
	}
	defer resp.Body.Close()
	return out, resp.DecodeJSON(&out)
}
