package transit

import (
	"context"
	"encoding/base64"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// cipherRoutes are encrypt, decrypt, rewrap and datakey.
func (b *backend) cipherRoutes() []engine.Route {
	context := engine.Field{Name: "context", Help: "Base64-encoded context for key derivation. Required for a derived key."}
	nonce := engine.Field{Name: "nonce", Help: "Base64-encoded 12-byte nonce. Used only with convergent keys that were created by Vault 0.6.1."}
	keyVersion := engine.Field{Name: "key_version", Type: engine.Int, Help: "Version of the key to use. 0 uses the latest version."}
	data := engine.Field{Name: "associated_data", Help: "Base64-encoded associated data, which an AEAD cipher authenticates but does not encrypt."}
	reference := engine.Field{Name: "reference", Help: "A string that is returned with the result. Used only in batch items."}
	input := engine.Field{Name: "batch_input", Type: engine.Any, Help: "List of items to process in one request. Each item is an object with the parameters of a single operation."}
	partial := engine.Field{Name: "partial_failure_response_code", Type: engine.Int, Help: "HTTP status to return if only some items in a batch fail. The default is 400, or 200 for rewrap."}
	padding := func(name string) engine.Field {
		return engine.Field{Name: name, Default: paddingOAEP, Help: "Padding scheme for an RSA key: oaep or pkcs1v15."}
	}
	ciphertext := engine.Field{Name: "ciphertext", Help: "Ciphertext returned by the encrypt endpoint."}
	return []engine.Route{
		{
			Path: "encrypt/{name}", Help: "Encrypt data. If the key does not exist and the caller has the create capability, the key is created.",
			Fields: []engine.Field{name("Name of the key."), {Name: "plaintext", Help: "Base64-encoded plaintext to encrypt."}, context, nonce, data, keyVersion, padding("padding_scheme"), reference, input, partial,
				{Name: "type", Default: string(aes256), Help: "Key type to use if this request creates the key."},
				{Name: "convergent_encryption", Type: engine.Bool, Help: "If this request creates the key, enable convergent encryption: the same plaintext always produces the same ciphertext."}},
			Answers: engine.Answers{engine.Update: engine.Either{result{}, batchResults{}}},
			Exists:  exists, Write: b.encrypt,
		},
		{
			Path: "decrypt/{name}", Help: "Decrypt a ciphertext.",
			Fields:  []engine.Field{name("Name of the key."), ciphertext, context, nonce, data, padding("padding_scheme"), reference, input, partial},
			Answers: engine.Answers{engine.Update: engine.Either{result{}, batchResults{}}},
			Write:   b.decrypt,
		},
		{
			Path: "rewrap/{name}", Help: "Re-encrypt a ciphertext with the latest key version, without returning the plaintext.",
			Fields:  []engine.Field{name("Name of the key."), ciphertext, context, nonce, data, keyVersion, padding("decrypt_padding_scheme"), padding("encrypt_padding_scheme"), reference, input, partial},
			Answers: engine.Answers{engine.Update: engine.Either{result{}, batchResults{}}},
			Write:   b.rewrap,
		},
		{
			Path: "datakey/{plaintext}/{name}", Help: "Generate a data key and return it encrypted. datakey/plaintext also returns the unencrypted key.",
			Fields: []engine.Field{{Name: "plaintext", Required: true, Help: "\"plaintext\" returns both the encrypted and the unencrypted key. \"wrapped\" returns only the encrypted key."}, name("Name of the key to encrypt with."), context, nonce, data, keyVersion, padding("padding_scheme"),
				{Name: "bits", Type: engine.Int, Default: int64(256), Help: "Size of the new key in bits: 128, 256 or 512."}},
			Answers: engine.Answers{engine.Update: result{}},
			Write:   b.datakey,
		},
		{
			Path: "datakeys/{plaintext}/{name}", Help: "Generate several data keys and return them encrypted. datakeys/plaintext also returns the unencrypted keys.",
			Fields: []engine.Field{{Name: "plaintext", Required: true, Help: "\"plaintext\" returns both the encrypted and the unencrypted key. \"wrapped\" returns only the encrypted key."}, name("Name of the key to encrypt with."), context, nonce, data, keyVersion, padding("padding_scheme"),
				{Name: "count", Type: engine.Int, Required: true, Help: "Number of keys to generate."},
				{Name: "bits", Type: engine.Int, Default: int64(256), Help: "Size of the new keys in bits: 128, 256 or 512."}},
			Answers: engine.Answers{engine.Update: datakeys{}},
			Write:   b.datakeys,
		},
	}
}

// exists serves Route.Exists for what may make a key.
func exists(ctx context.Context, req *engine.Request) (bool, error) {
	v, err := req.Storage.Version(ctx, keyPrefix+req.Data.String("name"))
	return v != 0, err
}

const noKey = "encryption key not found"

func (b *backend) encrypt(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	t, err := parseTask(req)
	if err != nil {
		return nil, err
	}
	k, err := b.encryptionKey(ctx, req, t.items)
	if err != nil {
		return nil, err
	}
	return t.respondStrictly(ctx, req.Data, func(it *item) (result, error) {
		plaintext, err := it.plaintext()
		if err != nil {
			return result{}, err
		}
		return b.seal(ctx, req.Storage, k, it, plaintext, req.Data.String("padding_scheme"))
	})
}

// encryptionKey returns the key that encrypts items, made if it is not there.
func (b *backend) encryptionKey(ctx context.Context, req *engine.Request, items []item) (*key, error) {
	contexts := 0
	for i := range items {
		if items[i].Context != "" {
			contexts++
		}
	}
	if contexts != 0 && contexts != len(items) {
		return nil, engine.Invalidf("only some items in batch_input have a context: set a context on every item, or split the batch")
	}
	k, err := b.keys.load(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if k != nil {
		return k, k.refuseDeleted()
	}
	settings, err := loadSettings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if req.Operation != engine.Create || settings.DisableUpsert {
		return nil, engine.Invalidf(noKey)
	}
	kind, err := parseKind(req.Data.String("type"))
	if err != nil {
		return nil, err
	}
	if !kind.is().encrypts {
		return nil, engine.Invalidf("key type %v not supported for this operation", kind)
	}
	k = &key{name: req.Data.String("name"), Kind: kind, Derived: contexts > 0, Convergent: req.Data.Bool("convergent_encryption")}
	return k, k.create(req, time.Now())
}

// seal encrypts plaintext, and wipes it, with the version that its item asks for.
func (b *backend) seal(ctx context.Context, v storage.View, k *key, it *item, plaintext []byte, padding string) (result, error) {
	defer clear(plaintext)
	p, err := it.params(k, padding)
	if err != nil {
		return result{}, err
	}
	ver, n, err := b.keys.pick(ctx, v, k, int64(it.KeyVersion), "encryption")
	if err != nil {
		return result{}, err
	}
	c, err := k.seal(ver, n, plaintext, p)
	return result{Ciphertext: c, KeyVersion: n}, err
}

// open decrypts the ciphertext of an item; the caller wipes what it gets.
func (b *backend) open(ctx context.Context, v storage.View, k *key, it *item, padding string) ([]byte, error) {
	if it.Ciphertext == nil || *it.Ciphertext == "" {
		return nil, engine.Invalidf("missing ciphertext to decrypt")
	}
	n, rest, err := parseText(*it.Ciphertext, "ciphertext")
	if err != nil {
		return nil, err
	}
	ver, err := b.keys.made(ctx, v, k, n, "ciphertext")
	if err != nil {
		return nil, err
	}
	p, err := it.params(k, padding)
	if err != nil {
		return nil, err
	}
	raw, err := base64.StdEncoding.DecodeString(rest)
	if err != nil {
		return nil, engine.Invalidf("invalid ciphertext: could not decode base64")
	}
	return k.open(ver, raw, p)
}

func (b *backend) decrypt(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	t, err := parseTask(req)
	if err != nil {
		return nil, err
	}
	k, err := b.keys.need(ctx, req, noKey)
	if err != nil {
		return nil, err
	}
	return t.respondStrictly(ctx, req.Data, func(it *item) (result, error) {
		plaintext, err := b.open(ctx, req.Storage, k, it, req.Data.String("padding_scheme"))
		if err != nil {
			return result{}, err
		}
		defer clear(plaintext)
		shown := base64.StdEncoding.EncodeToString(plaintext)
		return result{Plaintext: &shown}, nil
	})
}

func (b *backend) rewrap(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	t, err := parseTask(req)
	if err != nil {
		return nil, err
	}
	k, err := b.keys.need(ctx, req, noKey)
	if err != nil {
		return nil, err
	}
	rewrap := func(it *item) (result, error) {
		plaintext, err := b.open(ctx, req.Storage, k, it, req.Data.String("decrypt_padding_scheme"))
		if err != nil {
			return result{}, err
		}
		if v, _, err := b.keys.pick(ctx, req.Storage, k, int64(it.KeyVersion), "encryption"); err == nil && v.convergent != 1 {
			it.Nonce = "" // it was for the decryption
		}
		return b.seal(ctx, req.Storage, k, it, plaintext, req.Data.String("encrypt_padding_scheme"))
	}
	if req.Data.Int("partial_failure_response_code") != 0 {
		return t.respondStrictly(ctx, req.Data, rewrap)
	}
	return t.respond(ctx, rewrap) // as in Vault: clients discard the body of a 400, and with it the good items
}

func (b *backend) datakey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	made, err := b.makeDatakeys(ctx, req, 1)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: &made[0]}, nil
}

func (b *backend) datakeys(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	count := req.Data.Int("count")
	if count < 1 || count > maxItems {
		return nil, engine.Invalidf("count must be between 1 and %d", maxItems)
	}
	made, err := b.makeDatakeys(ctx, req, int(count))
	if err != nil {
		return nil, err
	}
	n := made[0].KeyVersion
	for i := range made {
		made[i].KeyVersion = 0 // said once
	}
	return &engine.Response{Data: datakeys{made, n}}, nil
}

// makeDatakeys makes count random keys and encrypts them as req says.
func (b *backend) makeDatakeys(ctx context.Context, req *engine.Request, count int) ([]result, error) {
	form := req.Data.String("plaintext")
	if form != "plaintext" && form != "wrapped" {
		return nil, engine.Invalidf("Invalid path, must be 'plaintext' or 'wrapped'")
	}
	bits := req.Data.Int("bits")
	if bits != 128 && bits != 256 && bits != 512 {
		return nil, engine.Invalidf("invalid bit length: it must be 128, 256 or 512")
	}
	t, err := parseTask(req)
	if err != nil {
		return nil, err
	}
	k, err := b.keys.need(ctx, req, noKey)
	if err != nil {
		return nil, err
	}
	made := make([]result, count)
	for i := range made {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		fresh := random(int(bits / 8))
		shown := base64.StdEncoding.EncodeToString(fresh)
		if made[i], err = b.seal(ctx, req.Storage, k, &t.items[0], fresh, req.Data.String("padding_scheme")); err != nil {
			return nil, err
		}
		if form == "plaintext" {
			made[i].Plaintext = &shown
		}
	}
	return made, nil
}
