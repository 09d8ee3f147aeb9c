package kmsplugin

import (
	"context"
	"fmt"

	wrapping "github.com/openbao/go-kms-wrapping/v2"
	"google.golang.org/protobuf/proto"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// UnwrapForeign rejects envelope encryption, because the protocol has no call that returns a data key.
func (s *Seal) UnwrapForeign(ctx context.Context, b seal.Blob) ([]byte, error) {
	if len(b.WrappedKey) > 0 {
		return nil, fmt.Errorf("seal: %s: %w: the old cluster used envelope encryption, and a plugin cannot return the data key; "+
			"first migrate the old cluster to a Shamir seal", s.Type(), seal.ErrSettings)
	}

	blob := new(wrapping.BlobInfo)
	if len(b.Encoded) == 0 || len(b.Encoded) > maxResponse || proto.Unmarshal(b.Encoded, blob) != nil {
		return nil, fmt.Errorf("seal: %s: the encrypted key is malformed: %w", s.Type(), secret.ErrOpen)
	}

	return s.call(ctx, func(ctx context.Context, in *instance) ([]byte, error) { return in.decrypt(ctx, blob) })
}
