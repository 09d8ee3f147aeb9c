package pki

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// accountInfo is an ACME account as an operator sees it.
type accountInfo struct {
	ID        string          `json:"key_id"`
	Status    string          `json:"status"`
	Contacts  []string        `json:"contacts"`
	Directory string          `json:"directory"`
	Created   string          `json:"created_time" help:"RFC 3339."`
	Revoked   string          `json:"revoked_time" help:"Revocation time in RFC 3339 format. Empty if the account is not revoked."`
	Binding   *accountBinding `json:"eab,omitempty"`
	Orders    []orderInfo     `json:"orders" help:"At most 1000."`
}

type accountBinding struct {
	ID        string `json:"eab_id"`
	Directory string `json:"directory"`
	Type      string `json:"key_type"`
}

type orderInfo struct {
	ID          string   `json:"order_id"`
	Status      string   `json:"status"`
	Identifiers []string `json:"identifiers"`
	Expires     string   `json:"order_expiry" help:"RFC 3339."`
	Serial      string   `json:"cert_serial_number"`
	CertExpires string   `json:"cert_expiry" help:"Expiry of the certificate in RFC 3339 format. Empty until the certificate is issued."`
}

func accountRoutes() []engine.Route {
	return []engine.Route{
		{
			Path:    "acme/mgmt/account/keyid",
			Help:    "List the IDs of all ACME accounts.",
			Answers: engine.Answers{engine.List: engine.Keys{}},
			List:    listAccounts,
		},
		{
			Path: "acme/mgmt/account/keyid/{keyid}",
			Help: "Read an ACME account and its orders, or revoke the account.",
			Fields: []engine.Field{
				{Name: "keyid", Required: true, Help: "ID of the account."},
				{
					Name: "status",
					Enum: []string{valid, revoked},
					Help: "\"revoked\" rejects the account's requests, and \"valid\" accepts them again.",
				},
			},
			Answers: engine.Answers{engine.Read: accountInfo{}, engine.Update: engine.Nothing{}},
			Read:    readAccount,
			Write:   setAccountStatus,
		},
	}
}

func listAccounts(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	ids, err := req.Storage.List(ctx, accountPrefix, "", 0)
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: engine.Keys{Keys: ids}}, nil
}

func loadAccountFromPath(ctx context.Context, req *engine.Request) (*account, error) {
	a := &account{id: req.Data.String("keyid")}
	found, err := storage.GetJSON(ctx, req.Storage, a.storageKey(), a)
	if err != nil {
		return a, err
	}
	if !found {
		return a, engine.Errorf(engine.NotFound, "the ACME account %q does not exist: list the accounts at acme/mgmt/account/keyid", a.id)
	}
	return a, nil
}

func readAccount(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	a, err := loadAccountFromPath(ctx, req)
	if err != nil {
		return nil, err
	}

	info := accountInfo{
		ID:        a.id,
		Status:    a.Status,
		Contacts:  append([]string{}, a.Contact...),
		Directory: a.Directory + "/",
		Created:   rfc3339(a.Created),
		Orders:    []orderInfo{},
	}
	if a.Revoked != 0 {
		info.Revoked = rfc3339(a.Revoked)
	}
	if a.Binding != "" {
		info.Binding = &accountBinding{ID: a.Binding, Directory: info.Directory, Type: "hs"}
	}

	ids, err := req.Storage.List(ctx, orderPrefix+a.id+"/", "", maxListedOrders)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		o := &acmeOrder{account: a.id, id: id}
		if _, err := storage.GetJSON(ctx, req.Storage, o.storageKey(), o); err != nil {
			return nil, err
		}

		entry := orderInfo{ID: id, Status: o.state(), Identifiers: []string{}, Expires: rfc3339(o.Expires), Serial: colons(o.Serial)}
		if o.Serial != "" {
			entry.CertExpires = entry.Expires
		}
		for _, authz := range o.Authorizations {
			entry.Identifiers = append(entry.Identifiers, authz.name())
		}
		info.Orders = append(info.Orders, entry)
	}
	return &engine.Response{Data: info}, nil
}

func setAccountStatus(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	a, err := loadAccountFromPath(ctx, req)
	if err != nil {
		return nil, err
	}

	switch status := req.Data.String("status"); {
	case status != valid && status != revoked:
		return nil, engine.Invalidf("status must be \"valid\" or \"revoked\"")
	case a.Status == deactivated: // never reactivate the account, because its key may be compromised (RFC 8555, 7.3.6)
		return nil, engine.Invalidf("the client has permanently deactivated this account, and must register a new one")
	case status == a.Status:
		return nil, nil
	case status == revoked:
		a.Status, a.Revoked = revoked, time.Now().Unix()
	default:
		a.Status, a.Revoked = valid, 0
	}
	return nil, storage.PutJSON(req.Storage, a.storageKey(), a)
}
