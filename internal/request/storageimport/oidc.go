package storageimport

import (
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/oidcapi"
	"github.com/strongroom/strongroom/internal/storage"
)

// oldOIDC is a role, client, scope, provider or assignment as the old server stores it. Durations are nanoseconds.
type oldOIDC struct {
	oidcapi.ImportedRecord
	Type              int           `json:"type"` // client type; 1 means public
	ClientCredentials bool          `json:"client_credentials"`
	AuthorizationCode *bool         `json:"authorization_code"` // OpenBao only
	TokenTTL          time.Duration `json:"token_ttl"`          // only roles have this field
}

// oldSigningKey is a named OIDC key. Its previous key pairs are stored separately, under public_keys/.
type oldSigningKey struct {
	Algorithm       string           `json:"signing_algorithm"`
	VerificationTTL time.Duration    `json:"verification_ttl"`
	RotationPeriod  time.Duration    `json:"rotation_period"`
	Signs           *jose.JSONWebKey `json:"signing_key"`
	Next            *jose.JSONWebKey `json:"next_signing_key"`
	Rotates         time.Time        `json:"next_rotation"`
	Clients         []string         `json:"allowed_client_ids"`
	Ring            []struct {
		ID      string    `json:"key_id"`
		Expires time.Time `json:"expire_at"`
	} `json:"key_ring"`
}

// importOIDC imports the identity token and OIDC provider settings below identityPrefix.
func (r *importRun) importOIDC(ctx context.Context, ns *oldNamespace, w *batchWriter, identityPrefix string) error {
	e, ok := ns.table.Find("identity/")
	if !ok {
		return nil
	}
	mounted, err := r.Mounts.Prepare(ns.id, *e)
	if err != nil {
		return err
	}
	defer mounted.Release()

	adopt := func(kind, name string, do func(req *engine.Request) error) error {
		err := w.runInBatch(ctx, func(tx *storage.Tx) error { return do(gateway.EngineRequest(tx, ns.id, mounted)) })
		return r.countOrReport("OpenID "+kind+"s", ns.path+"identity/oidc/"+kind+"/"+name, err)
	}

	for key, err := range r.snapshot.ListKeys(identityPrefix + "oidc_tokens/named_keys/") {
		if err != nil {
			return err
		}

		name := strings.TrimPrefix(key, identityPrefix+"oidc_tokens/named_keys/")
		k, err := r.readSigningKey(key, identityPrefix)
		if err != nil {
			if name == "default" { // if this key were skipped, the built-in default key would replace it and allow every client
				return refuseImport(engine.Invalidf("%v", err), ns.path+"identity/oidc/key/default")
			}
			r.report.AddLoss(ns.path+"identity/oidc/key/"+name,
				"not imported, so the roles and clients that use this key get no tokens: "+err.Error())
			continue
		}
		if k == nil {
			continue
		}

		if err := adopt("key", name, func(req *engine.Request) error { return oidcapi.ImportKey(ctx, req, name, k) }); err != nil {
			return err
		}
	}

	prefixByKind := map[string]string{
		"config":     "oidc_tokens/config/",
		"role":       "oidc_tokens/roles/",
		"assignment": "oidc_provider/assignment/",
		"scope":      "oidc_provider/scope/",
		"client":     "oidc_provider/client/",
		"provider":   "oidc_provider/provider/",
	}
	for kind, subPrefix := range prefixByKind {
		for key, err := range r.snapshot.ListKeys(identityPrefix + subPrefix) {
			if err != nil {
				return err
			}

			name := strings.TrimPrefix(key, identityPrefix+subPrefix)
			old, err := r.readOIDCObject(ns, kind, name, key)
			if err != nil {
				return err
			}
			builtin := kind == "assignment" && name == "allow_all"
			if old == nil || builtin {
				continue
			}

			store := func(req *engine.Request) error { return oidcapi.Import(req.Storage, kind, name, old.ImportedRecord) }
			if err := adopt(kind, name, store); err != nil {
				return err
			}
		}
	}
	return r.snapshot.Skip(identityPrefix + "oidc_tokens/public_keys/")
}

// readOIDCObject reads an oldOIDC and converts its durations to seconds. It returns nil if the object must not be imported.
func (r *importRun) readOIDCObject(ns *oldNamespace, kind, name, key string) (*oldOIDC, error) {
	apiPath := ns.path + "identity/oidc/" + kind + "/" + name
	old := new(oldOIDC)
	fields := mountimport.Record{}
	for _, into := range []any{old, &fields} {
		if _, err := r.readJSON(key, into); err != nil {
			return nil, err
		}
	}

	unknown := unknownFields[oldOIDC](fields.Drop("name", "namespace_id"))
	if old.AuthorizationCode != nil && !*old.AuthorizationCode {
		unknown = append(unknown, "authorization_code=false")
	}
	if len(unknown) > 0 && kind == "provider" && name == "default" {
		// Fail the import: if this provider were skipped, the built-in one would replace it.
		return nil, refuseImport(engine.Invalidf("it sets %s", strings.Join(unknown, ", ")), apiPath)
	}
	if len(unknown) > 0 {
		r.report.Alert(apiPath, mountimport.UnknownParameters(unknown))
		return nil, nil
	}

	old.Public = old.Type == 1
	old.TTL = seconds(old.TokenTTL)
	old.IDTokenTTL = seconds(time.Duration(old.IDTokenTTL))
	old.AccessTokenTTL = seconds(time.Duration(old.AccessTokenTTL))
	if old.ClientCredentials {
		r.report.AddLoss(apiPath, "the client's client_credentials flow is not imported, because this server does not support that flow")
	}
	return old, nil
}

// readSigningKey converts a named key, and generates its first key pairs if it was never used. It returns nil
// for an unused "default" key that allows all clients, so that the built-in default key applies.
func (r *importRun) readSigningKey(key, identityPrefix string) (*oidc.Key, error) {
	var old oldSigningKey
	if _, err := r.readJSON(key, &old); err != nil {
		return nil, err
	}
	neverUsed := old.Signs == nil
	if neverUsed && strings.HasSuffix(key, "/named_keys/default") && slices.Contains(old.Clients, "*") {
		return nil, nil
	}

	k := &oidc.Key{
		Algorithm:       old.Algorithm,
		RotationPeriod:  seconds(old.RotationPeriod),
		VerificationTTL: seconds(old.VerificationTTL),
		AllowedClients:  old.Clients,
		NextRotation:    old.Rotates.Unix(),
	}
	var err error
	if k.Current, err = convertOrGenerateKeyPair(old.Signs, old.Algorithm); err != nil {
		return nil, err
	}
	if k.Next, err = convertOrGenerateKeyPair(old.Next, old.Algorithm); err != nil {
		return nil, err
	}
	if neverUsed {
		k.NextRotation = time.Now().Unix() + k.RotationPeriod
	}

	for _, previous := range old.Ring {
		if previous.ID == k.Current.ID || previous.ID == k.Next.ID {
			continue
		}
		if previous.Expires.IsZero() || !previous.Expires.After(time.Now()) {
			continue
		}

		public := new(jose.JSONWebKey)
		found, err := r.readJSON(identityPrefix+"oidc_tokens/public_keys/"+previous.ID, public)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}

		p, err := convertKeyPair(public, old.Algorithm)
		if err != nil {
			return nil, err
		}
		p.Expires = previous.Expires.Unix()
		k.Retired = append(k.Retired, p)
	}
	return k, nil
}

func convertOrGenerateKeyPair(k *jose.JSONWebKey, algorithm string) (oidc.Pair, error) {
	if k == nil {
		return oidc.NewPair(algorithm)
	}
	return convertKeyPair(k, algorithm)
}

// convertKeyPair accepts a public JWK too. The pair then has no private key.
func convertKeyPair(k *jose.JSONWebKey, algorithm string) (p oidc.Pair, err error) {
	if k.Algorithm != "" {
		algorithm = k.Algorithm
	}
	p = oidc.Pair{ID: k.KeyID, Algorithm: algorithm}

	public := k.Key
	if private, ok := k.Key.(crypto.Signer); ok {
		public = private.Public()
		if p.Private, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
			return p, errors.New("the signing key's type is not supported")
		}
	}

	if p.Public, err = x509.MarshalPKIXPublicKey(public); err != nil {
		return p, errors.New("the signing key's type is not supported")
	}
	return p, nil
}
