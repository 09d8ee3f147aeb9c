package diagnose

import (
	"context"
	"crypto/subtle"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

func checkSeals(ctx context.Context, c *server.Config) (out []result) {
	for _, s := range c.Seals {
		out = append(out, checkSeal(ctx, s))
		for _, name := range []string{"current_key", "previous_key", "token"} {
			if path, ok := strings.CutPrefix(s.Params[name], "file://"); ok {
				out = append(out, checkPrivate(path)...)
			} else if value := s.Params[name]; value != "" && !strings.HasPrefix(value, "env://") && fileContains(s.File(), value) {
				out = append(out, checkPrivate(s.File())...)
			}
		}
	}
	if out == nil {
		return []result{success("Key shares", "there is no auto seal, so key holders unseal this server after each start")}
	}
	return out
}

// checkSeal encrypts and decrypts a random key. It cannot tell whether the seal opens the stored data, which only the server may read.
func checkSeal(ctx context.Context, s server.SealStanza) result {
	name := s.String()
	var opened unseal.Options
	if err := server.OpenSeals(&opened, []server.SealStanza{s}); err != nil {
		return failure(name, "%v", err).advise("Correct the block, and run diagnose with the server's environment.")
	}
	auto := opened.Seal
	if s.Disabled {
		auto = opened.OldSeal
	}
	if auto == nil {
		return success(name, "its settings are valid")
	}
	err := roundTrip(ctx, auto)
	switch {
	case errors.Is(err, seal.ErrNoKey):
		return failure(name, "%v", err).advise("Correct key_name. For a new cluster, create the key there: vault write -f MOUNT/keys/NAME")
	case err != nil:
		return failure(name, "%v", err).advise("The server stays sealed until this works. Check address, token, mount_path and tls_ca_cert.")
	}
	return success(name, "it encrypts and decrypts")
}

func roundTrip(ctx context.Context, auto seal.Auto) error {
	if transit, ok := auto.(*seal.Transit); ok { // encrypting would create a missing key
		if err := transit.CheckKey(ctx); err != nil {
			return err
		}
	}
	key := secret.NewKey()
	wrapped, err := auto.Wrap(ctx, key)
	if err != nil {
		return err
	}
	back, err := auto.Unwrap(ctx, wrapped)
	if err == nil && subtle.ConstantTimeCompare(back, key) != 1 {
		return errors.New("it decrypts to another value than it encrypted")
	}
	return err
}
