package transit

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Import implements mountimport.Importer. The old server stores each key in two records, policy/NAME and archive/NAME. Together they
// have the same format as a backup.
func (b *backend) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	if err := importUpsert(ctx, from, into); err != nil {
		return err
	}
	unchanged := func(r mountimport.Record) mountimport.Record { return r }
	if err := mountimport.Write(ctx, from, into, "config/cache", "cache-config", unchanged); err != nil {
		return err
	}

	for key, err := range from.Keys("policy/") {
		if err != nil {
			return err
		}
		name := strings.TrimPrefix(key, "policy/")
		in, err := readOldKey(from, name)
		if err != nil {
			return err
		}

		err = into.Do(ctx, func(ctx context.Context, req *engine.Request) error {
			err := in.storeImported(ctx, req, name)
			if refused, ok := errors.AsType[*engine.Error](err); ok {
				into.ReportLoss("keys/"+name,
					"the key was not imported, so its ciphertexts and signatures cannot be used on this server: "+refused.Error())
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// importUpsert imports config/keys. If that fails, the mount is skipped, because losing the disable_upsert setting would let
// callers create keys through the encrypt endpoint.
func importUpsert(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	value, err := from.Get("config/keys")
	if err != nil {
		return err
	}
	if value == nil {
		return nil
	}

	r, err := mountimport.Parse("config/keys", value)
	if err != nil {
		return err
	}

	stored, err := into.TryWrite(ctx, "config/keys", r)
	if err != nil {
		return err
	}
	if !stored {
		return mountimport.WithholdMount("config/keys cannot be imported, and the mount would be less restricted without those settings")
	}
	return nil
}

func readOldKey(from mountimport.Source, name string) (*backup, error) {
	in := new(backup)
	parts := []struct {
		key string
		out any
	}{
		{"policy/" + name, &in.Policy},
		{"archive/" + name, &in.Archive},
	}

	for _, part := range parts {
		value, err := from.Get(part.key)
		if err != nil {
			return nil, err
		}
		if value == nil {
			continue
		}
		if err := json.Unmarshal(value, part.out); err != nil {
			return nil, mountimport.Malformed("the stored key at %s", part.key)
		}
		clear(value)
	}
	return in, nil
}

// oldWrappingKey is the old server's storage name for the key that its wrapping_key endpoint uses.
const oldWrappingKey = "import/wrapping-key"

// openBaoXChaCha is OpenBao's key type number for xchacha20-poly1305. Vault uses the same number for HMAC keys. The key size
// distinguishes the two types, because only an HMAC key has a non-zero size.
const openBaoXChaCha = 11

func (in *backup) storeImported(ctx context.Context, req *engine.Request, name string) error {
	if in.Policy.Kind == openBaoXChaCha && in.Policy.Size == 0 {
		return engine.Invalidf("this server does not support the key type xchacha20-poly1305")
	}
	k, versions, err := in.parse()
	if err != nil {
		return err
	}

	if name == oldWrappingKey {
		der, err := x509.MarshalPKCS8PrivateKey(versions[len(versions)-1].private)
		if err != nil {
			return err
		}
		req.Storage.Put(wrappingKey, der)
		return nil
	}

	k.name = name
	return k.restore(ctx, req, versions, false)
}
