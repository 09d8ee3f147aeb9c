package diagnose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// secretParameters are the settings of all seals that hold a secret, or a file:// or env:// reference to one.
var secretParameters = []string{"current_key", "previous_key", "token", "secret_key", "session_token", "client_secret", "pin"}

func checkSeals(ctx context.Context, c *server.Config) (out []result) {
	for _, s := range c.Seals {
		out = append(out, checkSeal(ctx, s))
		for _, name := range secretParameters {
			value := s.Params[name]
			if path, ok := strings.CutPrefix(value, "file://"); ok {
				out = append(out, checkPrivate(path)...)
				continue
			}

			isLiteral := value != "" && !strings.HasPrefix(value, "env://")
			if isLiteral && fileContains(s.File(), value) {
				out = append(out, checkPrivate(s.File())...)
			}
		}
	}

	if out == nil {
		return []result{success("Key shares", "there is no auto seal, so key holders unseal this server after each start")}
	}
	return out
}

// checkSeal encrypts and decrypts a random key. It cannot check the seal against the stored data, which only the server may read.
func checkSeal(ctx context.Context, s sealconfig.Stanza) result {
	name := s.String()
	if s.Multi && s.Name != s.Type {
		name = fmt.Sprintf("%s named %q", s, s.Name)
	}

	auto, err := openSeal(s)
	if err != nil {
		return failure(name, "%v", err).
			advise("Correct the seal block, and run diagnose with the same environment variables as the server.")
	}

	switch {
	case s.Type == seal.Shamir && s.Multi && !s.Disabled:
		return success(name,
			"key holders can unseal this server, provided that this seal has no pending change (check with \"vault status\")")
	case auto == nil:
		return success(name, "its settings are valid")
	}
	if closer, ok := auto.(io.Closer); ok {
		defer closer.Close()
	}

	err = roundTrip(ctx, auto)
	if err == nil {
		return success(name, "it encrypts and decrypts")
	}

	switch {
	case s.Disabled && s.Multi:
		return warning(name, "%v", err).
			advise("This seal is disabled. When \"vault status\" no longer lists the seal, remove the seal's block.")
	case errors.Is(err, seal.ErrNoKey) && s.Type == "transit":
		return failure(name, "%v", err).advise("For a new cluster, create the key on the transit server: vault write -f MOUNT/keys/NAME")
	case s.Multi:
		return failure(name, "%v", err).advise("Until this seal works, the server depends on its other seals.")
	default:
		return failure(name, "%v", err).advise("The server stays sealed until this seal works.")
	}
}

// openSeal returns the seal of a stanza, or nil for key shares and peers.
func openSeal(s sealconfig.Stanza) (seal.Auto, error) {
	var opened unseal.Options
	if err := sealconfig.Open(&opened, sealconfig.Stanzas{s}); err != nil {
		return nil, err
	}

	i := slices.IndexFunc(opened.Configured, func(n seal.Named) bool { return n.Auto != nil })
	if i < 0 {
		return nil, nil
	}

	if deferred, ok := opened.Configured[i].Auto.(*seal.Deferred); ok {
		return deferred.Get()
	}
	return opened.Configured[i].Auto, nil
}

// keyChecker is a seal whose Wrap may create a missing key.
type keyChecker interface{ CheckKey(context.Context) error }

func roundTrip(ctx context.Context, auto seal.Auto) error {
	if checker, ok := auto.(keyChecker); ok {
		if err := checker.CheckKey(ctx); err != nil {
			return err
		}
	}
	_, err := seal.WrapChecked(ctx, auto, secret.NewKey())
	return err
}
