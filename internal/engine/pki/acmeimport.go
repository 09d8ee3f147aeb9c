package pki

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
)

// oldBinding is an EAB key as Vault stores it.
type oldBinding struct {
	ID        string    `json:"key-id"`
	Key       []byte    `json:"private-bytes"`
	Directory string    `json:"acme-directory"` // ends with a slash
	Created   time.Time `json:"created-on"`
}

// oldAccount is an ACME account as Vault stores it.
type oldAccount struct {
	Status    string     `json:"status"`
	Contact   []string   `json:"contact"`
	Key       []byte     `json:"jwk"`
	Directory string     `json:"acme-directory"`
	Created   time.Time  `json:"account-created-date"`
	Revoked   time.Time  `json:"account-revoked-date"`
	Binding   oldBinding `json:"eab"`
}

// oldOrder is an ACME order as Vault stores it.
type oldOrder struct {
	Serial      string    `json:"cert-serial-number"`
	Expires     time.Time `json:"cert-expiry"`
	Issuer      string    `json:"issuer-id"`
	Identifiers []struct {
		identifier
		Wildcard bool `json:"is_wildcard"`
	} `json:"identifiers"`
}

// importACME imports the ACME settings, EAB keys, accounts and completed orders. The settings refer to roles and issuers,
// so those must be imported first. If the settings are rejected, ACME stays disabled.
func importACME(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	renameFields := func(r mountimport.Record) mountimport.Record {
		// Not a typo: Vault stores the field name with a trailing "=".
		return r.Rename("allowed_issuers=", "allowed_issuers", "eab_policy_name", "eab_policy")
	}
	if err := mountimport.Write(ctx, from, into, "config/acme", "config/acme", renameFields); err != nil {
		return err
	}

	for _, prefix := range []string{"acme/account-thumbprints/", "acme/validations/"} {
		if err := from.Skip(prefix); err != nil {
			return err
		}
	}

	for key, err := range from.Keys("acme/") {
		if err != nil {
			return err
		}

		// The keys are acme/eab/<id>, acme/accounts/<id> and acme/accounts/<id>/<kind>/<id>.
		switch parts := strings.Split(key, "/"); {
		case len(parts) == 3 && parts[1] == "eab":
			err = importRecord(ctx, from, into, key, func(req *engine.Request, old *oldBinding) error {
				b := binding{Key: old.Key, Directory: strings.TrimSuffix(old.Directory, "/"), Created: old.Created.Unix()}
				return storage.PutJSON(req.Storage, bindingPrefix+parts[2], b)
			})
		case len(parts) == 3 && parts[1] == "accounts":
			err = importRecord(ctx, from, into, key, func(req *engine.Request, old *oldAccount) error {
				return old.store(req, into, parts[2])
			})
		case len(parts) == 5 && parts[1] == "accounts" && parts[3] == "orders":
			err = importRecord(ctx, from, into, key, func(req *engine.Request, old *oldOrder) error {
				return old.store(req, parts[2], parts[4])
			})
		case len(parts) == 5 && parts[1] == "accounts":
			// Skip the order index and the authorizations. Clients must validate their names again.
			err = from.Skip(key)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// importRecord decodes the JSON at key and calls store with the result. An undecodable record is reported as not imported.
func importRecord[T any](
	ctx context.Context, from mountimport.Source, into mountimport.Target, key string, store func(*engine.Request, *T) error,
) error {
	value, err := from.Get(key)
	if err != nil {
		return err
	}

	old := new(T)
	if json.Unmarshal(value, old) != nil {
		return from.MarkUnread(key)
	}
	return into.Do(ctx, func(_ context.Context, req *engine.Request) error { return store(req, old) })
}

// store imports the account under its original ID, because clients remember the account URL.
func (old *oldAccount) store(req *engine.Request, into mountimport.Target, id string) error {
	now := time.Now()
	a := &account{
		Status:    old.Status,
		Key:       old.Key,
		Contact:   old.Contact,
		Directory: strings.TrimSuffix(old.Directory, "/"),
		Binding:   old.Binding.ID,
		Created:   old.Created.Unix(),
		Used:      now.Unix(),
		id:        id,
	}
	if !old.Revoked.IsZero() {
		a.Revoked = old.Revoked.Unix()
	}

	k, err := a.key()
	if err != nil || !isUUID(id) {
		into.ReportLoss("acme/mgmt/account/keyid/"+id,
			"not imported: this server does not accept the ACME account's key. The ACME client must register a new account")
		return nil
	}

	req.Storage.Put(accountKeyPrefix+k.thumbprint+"/"+a.Directory, []byte(id))
	req.Due.Add(now.Add(accountIdleTimeout).Unix(), a.dueID())
	return storage.PutJSON(req.Storage, a.storageKey(), a)
}

// store imports an order if its certificate is still valid. The account can then download, replace and revoke the certificate.
// An order that has no certificate yet is dropped, and the ACME client starts a new order.
func (old *oldOrder) store(req *engine.Request, account, id string) error {
	o := &acmeOrder{
		Status:  valid,
		Serial:  serialDigits(old.Serial),
		Issuer:  old.Issuer,
		Expires: old.Expires.Unix(),
		account: account,
		id:      id,
	}
	if o.Serial == "" || old.Expires.Before(time.Now()) {
		return nil
	}
	for _, i := range old.Identifiers {
		o.Authorizations = append(o.Authorizations, &authorization{Type: i.Type, Value: i.Value, Wildcard: i.Wildcard, Status: valid})
	}

	req.Due.Add(o.Expires, o.dueID())
	if err := storage.PutJSON(req.Storage, certOwnerPrefix+o.Serial, certOwner{Account: account}); err != nil {
		return err
	}
	return storage.PutJSON(req.Storage, o.storageKey(), o)
}
