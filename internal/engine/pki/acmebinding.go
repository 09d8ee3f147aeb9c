package pki

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"time"
	"uuid"

	"github.com/go-jose/go-jose/v4"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// bindingPrefix: acme/eab/<id> stores an external account binding (EAB) key, which registers one account (RFC 8555, 7.3.4).
const bindingPrefix = "acme/eab/"

type binding struct {
	Key       []byte `json:"key"`
	Directory string `json:"directory"`
	Created   int64  `json:"created"` // Unix time in seconds
}

type bindingListed struct {
	Type      string `json:"key_type"`
	Directory string `json:"acme_directory"`
	Created   string `json:"created_on" help:"RFC 3339."`
}

type bindingMade struct {
	ID  string `json:"id"`
	Key string `json:"key" help:"The key to give to the ACME client, base64url-encoded."`
	bindingListed
}

func (b *binding) listEntry() bindingListed {
	return bindingListed{Type: "hs", Directory: b.Directory + "/directory", Created: time.Unix(b.Created, 0).UTC().Format(time.RFC3339)}
}

func newBinding(_ context.Context, req *engine.Request) (*engine.Response, error) {
	b := &binding{Key: make([]byte, 32), Directory: directoryOf(req).path, Created: time.Now().Unix()}
	rand.Read(b.Key) // crypto/rand never fails
	id := uuid.NewV4().String()

	created := bindingMade{ID: id, Key: base64.RawURLEncoding.EncodeToString(b.Key), bindingListed: b.listEntry()}
	return &engine.Response{Data: created}, storage.PutJSON(req.Storage, bindingPrefix+id, b)
}

func listBindings(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	ids, err := req.Storage.List(ctx, bindingPrefix, "", 0)
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 {
		return nil, engine.ErrNotFound
	}

	info := map[string]bindingListed{}
	for _, id := range ids {
		b := &binding{}
		if _, err := storage.GetJSON(ctx, req.Storage, bindingPrefix+id, b); err != nil {
			return nil, err
		}
		info[id] = b.listEntry()
	}
	return &engine.Response{Data: engine.Named[bindingListed]{Keys: ids, Info: info}}, nil
}

// consumeBinding verifies a new account's binding, deletes the single-use EAB key, and returns the key's ID.
func (v *acmeRequest) consumeBinding(ctx context.Context, encoded json.RawMessage) (string, error) {
	jws, err := parseJWS(string(encoded), []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512})
	if err != nil {
		return "", err
	}
	id := jws.header.KeyID
	if !isUUID(id) {
		return "", problemf(unauthorized, "the external account binding key is unknown or has already been used")
	}

	b := &binding{}
	found, err := storage.GetJSON(ctx, v.Storage, bindingPrefix+id, b)
	if err != nil {
		return "", err
	}
	defer clear(b.Key)
	if !found || b.Directory != v.directory.path {
		return "", problemf(unauthorized, "the external account binding key is unknown, has already been used, or is for another directory")
	}

	signed, err := jws.Verify(b.Key)
	if err != nil {
		return "", problemf(unauthorized, "the external account binding is not signed by the EAB key named in the binding's kid")
	}
	var bound jose.JSONWebKey
	err = json.Unmarshal(signed, &bound)
	if err != nil || !samePublic(v.key.Key, bound.Key) || jws.url != v.url("new-account") {
		return "", problemf(malformed, "the external account binding must contain the account's key and have the same url as the request")
	}

	v.Storage.Delete(bindingPrefix + id)
	return id, nil
}
