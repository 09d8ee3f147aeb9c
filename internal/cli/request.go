package cli

import (
	"context"

	"github.com/hashicorp/vault/api"
)

// RequestJSON sends body to a path whose response has no envelope, and decodes the response into out. Either may be nil.
func RequestJSON(ctx context.Context, client *api.Client, method, path string, body, out any) error {
	req := client.NewRequest(method, "/v1/"+path)
	if body != nil {
		if err := req.SetJSONBody(body); err != nil {
			return err
		}
	}

	//lint:ignore SA1019 the client has no other call that takes any method and returns the raw response
	resp, err := client.RawRequestWithContext(ctx, req)
	if resp != nil {
		defer resp.Body.Close()
	}
	if err != nil {
		return err
	}

	if out == nil {
		return nil
	}
	return resp.DecodeJSON(out)
}
