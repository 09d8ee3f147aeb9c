package pki

import (
	"context"
	"encoding/hex"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// kindFields are the parameters of a key to be made.
func kindFields() []engine.Field {
	return []engine.Field{
		{Name: "key_type", Default: "rsa", Enum: []string{"rsa", "ec", "ed25519"}, Help: "Type of the key."},
		{Name: "key_bits", Type: engine.Int, Help: "RSA: 2048 (default), 3072, 4096 or 8192; EC: 224, 256 (default), 384 or 521."},
	}
}

func managedKeyFields() []engine.Field {
	return []engine.Field{{Name: "managed_key_name", Help: "Not supported."}, {Name: "managed_key_id", Help: "Not supported."}}
}

// typeField is the path parameter that says where a key comes from.
func typeField(help string) engine.Field {
	return engine.Field{Name: "type", Required: true, Help: help}
}

// keyHandlers serve keys.
type keyHandlers struct {
	configs *configStore
	keys    *keyStore
	lists   *revocationLists
}

// keyRoutes are the life of keys.
func (h *keyHandlers) routes() []engine.Route {
	keyName := engine.Field{Name: "key_name", Help: "Name of the key."}
	fields := slices.Concat([]engine.Field{keyName, formatField(), privateFormatField()}, kindFields(), managedKeyFields())
	var generate []engine.Route // as Vault's API document lists them: generated clients have a function for each
	for _, kind := range []string{"internal", "exported", "kms"} {
		generate = append(generate, engine.Route{Path: "keys/generate/" + kind, Help: "Generate a key of type " + kind + ".", Fields: fields, Answers: engine.Answers{engine.Update: keyInfo{}},
			Write: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
				of := *req
				of.Data = req.Data.With("type", kind)
				return h.generateKey(ctx, &of)
			}})
	}
	return append(generate, []engine.Route{
		{Path: "keys", Help: "List the keys.", Answers: engine.Answers{engine.List: engine.Named[keyListed]{}}, List: h.listKeys},
		{Path: "keys/generate/{type}", Help: "Generate a key. To use the key later, generate a root CA or a CSR with the type \"existing\", and set key_ref to the key's name or ID.", Answers: engine.Answers{engine.Update: keyInfo{}}, Write: h.generateKey,
			Fields: append([]engine.Field{typeField("With \"exported\", the response contains the private key. With \"internal\", the private key is never returned.")}, fields...)},
		{Path: "keys/import", Help: "Import a private key.", Answers: engine.Answers{engine.Update: keyInfo{}}, Write: h.importKey,
			Fields: []engine.Field{{Name: "pem_bundle", Required: true, Help: "The private key in PEM format."}, keyName}},
		{Path: "key/{key_ref}", Help: "A key: its name and type." + engine.Replaces, Fields: []engine.Field{ref("key_ref"), keyName},
			Answers: engine.Answers{engine.Read: keyInfo{}, engine.Update: keyInfo{}, engine.Delete: engine.Nothing{}},
			Read:    h.readKey, Write: renameKey, Delete: h.deleteKey},
	}...)
}

func (e *keyEntry) describe() map[string]any {
	return map[string]any{"key_id": e.ID, "key_name": e.Name, "key_type": e.Type}
}

func (h *keyHandlers) listKeys(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	ids, info := []string{}, map[string]any{}
	for _, e := range c.Keys {
		ids = append(ids, e.ID)
		info[e.ID] = map[string]any{"key_name": e.Name, "is_default": e.ID == c.DefaultKey}
	}
	if len(ids) == 0 {
		return nil, engine.ErrNotFound
	}
	slices.Sort(ids)
	return &engine.Response{Data: map[string]any{"keys": ids, "key_info": info}}, nil
}

// newKey is the key that req asks for by its type: one that exists, or one that is
// made and added to c, which has yet to be saved.
func (m *keyStore) newKey(ctx context.Context, req *engine.Request, c *config) (*key, error) {
	switch source := req.Data.String("type"); source {
	case "existing":
		return m.key(ctx, req.Storage, req.Data.String("key_ref"))
	case "internal", "exported":
	case "kms":
		return nil, engine.Invalidf("managed keys (type kms) are not supported: use internal, exported or existing")
	default:
		return nil, engine.Invalidf("unknown type %q: use internal, exported or existing", source)
	}
	name := req.Data.String("key_name")
	if err := c.checkKeyName(name, ""); err != nil {
		return nil, err
	}
	kind, err := parseKind(req.Data.String("key_type"), req.Data.Int("key_bits"))
	if err != nil {
		return nil, err
	}
	signer, err := kind.generate(req)
	if err != nil {
		return nil, err
	}
	return c.addKey(req.Storage, signer, name)
}

func (h *keyHandlers) generateKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if req.Data.String("type") == "existing" {
		return nil, engine.Invalidf("unknown type \"existing\": use internal or exported")
	}
	form, err := parseForm(req.Data)
	if err != nil {
		return nil, err
	}
	var k *key
	if _, err = configure(ctx, req.Storage, func(c *config) error { k, err = h.keys.newKey(ctx, req, c); return err }); err != nil {
		return nil, err
	}
	data := k.describe()
	if req.Data.String("type") == "exported" {
		if err := form.putPrivate(data, k.Signer); err != nil {
			return nil, err
		}
	}
	return &engine.Response{Data: data}, nil
}

func (h *keyHandlers) importKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	bundle, err := parseBundle(req.Data.String("pem_bundle"))
	if err != nil {
		return nil, err
	}
	if len(bundle.keys) != 1 || len(bundle.certs) != 0 {
		return nil, engine.Invalidf("pem_bundle must contain one private key and nothing else")
	}
	name := req.Data.String("key_name")
	var data map[string]any
	var warnings []string
	_, err = configure(ctx, req.Storage, func(c *config) error {
		public, err := fingerprint(bundle.keys[0].Public())
		if err != nil {
			return err
		}
		if e := c.keyOf(public); e != nil {
			data = e.describe()
			if name == "" || name == e.Name {
				return nil
			}
			if e.Name != "" { // others may refer to it by that name
				warnings = []string{"This key already exists under the name " + e.Name + ", and was not renamed. To rename the key, set key_name at key/" + e.Name + "."}
				return nil
			}
			return c.renameKey(e, name, data)
		}
		if err := c.checkKeyName(name, ""); err != nil {
			return err
		}
		k, err := c.addKey(req.Storage, bundle.keys[0], name)
		if err != nil {
			return err
		}
		data = k.describe()
		c.adopt()
		return h.lists.listAll(ctx, req, c)
	})
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: data, Warnings: warnings}, nil
}

func (h *keyHandlers) readKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	e := c.key(req.Data.String("key_ref"))
	if e == nil {
		return nil, missingOnRead(noKey(req.Data.String("key_ref")))
	}
	k, err := h.keys.key(ctx, req.Storage, e.ID)
	if err != nil {
		return nil, err
	}
	id, err := keyID(k.Public())
	if err != nil {
		return nil, err
	}
	data := e.describe()
	data["subject_key_id"] = colons(hex.EncodeToString(id))
	return &engine.Response{Data: data}, nil
}

// renameKey gives the key of an entry of c another name, or none, and shows it in data.
func (c *config) renameKey(e *keyEntry, name string, data map[string]any) error {
	if err := c.checkKeyName(name, e.ID); err != nil {
		return err
	}
	e.Name, data["key_name"] = name, name
	return nil
}

func renameKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	var data map[string]any
	_, err := configure(ctx, req.Storage, func(c *config) error {
		e := c.key(req.Data.String("key_ref"))
		if e == nil {
			return noKey(req.Data.String("key_ref"))
		}
		data = e.describe()
		return c.renameKey(e, req.Data.String("key_name"), data)
	})
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: data}, nil
}

func (h *keyHandlers) deleteKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	var resp *engine.Response
	_, err := configure(ctx, req.Storage, func(c *config) error {
		e := c.key(req.Data.String("key_ref"))
		if e == nil {
			return nil // gone already
		}
		id := e.ID
		for _, i := range c.Issuers {
			if i.Key == id {
				return engine.Invalidf("unable to delete key: it is used by issuer %s; delete that issuer first", i.ID)
			}
		}
		h.keys.forgetKey(req.Storage, id)
		c.Keys = slices.DeleteFunc(c.Keys, func(e keyEntry) bool { return e.ID == id })
		if c.DefaultKey == id {
			c.DefaultKey = ""
			resp = &engine.Response{Warnings: []string{"Deleted key " + id + ", which was the default. The mount has no default key until you set one at config/keys."}}
		}
		return nil
	})
	return resp, err
}

// forgetKey deletes the private key of the entry id.
func (m *keyStore) forgetKey(v storage.View, id string) {
	v.Delete(keyPrefix + id)
	m.cache.Drop(keyPrefix + id)
}
