package pki

import (
	"context"
	"encoding/json"
	"net/http"
	"net/mail"
	"strings"
	"time"
	"uuid"

	"github.com/go-jose/go-jose/v4"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// accountPrefix: acme/account/<id> stores an account.
	accountPrefix = "acme/account/"
	// accountKeyPrefix: acme/key/<thumbprint>/<directory> stores the ID of the account that uses the key.
	accountKeyPrefix = "acme/key/"
	// accountIdleTimeout is how long an account without orders is kept after its last request.
	accountIdleTimeout = 90 * 24 * time.Hour
	// recordUseInterval limits updates of an account's last-use time, so that a polling client does not write on every request.
	recordUseInterval = time.Hour
	maxContacts       = 10
	dueACME           = "acme/" // ID prefix for scheduled expiries; the IDs are acme/account/<id> and acme/order/<account>/<id>
)

// The states of accounts, orders and authorizations (RFC 8555, 7.1.6).
const (
	pending     = "pending"
	ready       = "ready"
	processing  = "processing"
	valid       = "valid"
	invalid     = "invalid"
	deactivated = "deactivated"
	revoked     = "revoked"
)

type account struct {
	Status    string          `json:"status"`
	Key       json.RawMessage `json:"key"` // JWK
	Contact   []string        `json:"contact,omitempty"`
	Directory string          `json:"directory"`
	Binding   string          `json:"eab,omitempty"`     // ID of the EAB key that the account was registered with
	Created   int64           `json:"created"`           // Unix time in seconds
	Used      int64           `json:"used,omitempty"`    // time of a recent request; 0 if the account was stored before this field existed
	Revoked   int64           `json:"revoked,omitempty"` // when an operator revoked the account

	id string
}

// accountResponse is an account as the client sees it.
type accountResponse struct {
	Status  string   `json:"status"`
	Contact []string `json:"contact,omitempty"`
	Orders  string   `json:"orders"`
}

func (a *account) key() (*accountKey, error) {
	k := &jose.JSONWebKey{}
	if err := json.Unmarshal(a.Key, k); err != nil {
		return nil, err
	}
	return newAccountKey(k)
}

// loadAccountByURL resolves a JWS kid. The account must belong to the request's directory.
func (v *acmeRequest) loadAccountByURL(ctx context.Context, kid string) (*account, error) {
	id, ok := strings.CutPrefix(kid, v.url("account/"))
	if !ok || !isUUID(id) {
		return nil, problemf(accountMissing, "the kid in the JWS header is not the URL of an account in this ACME directory")
	}

	a := &account{id: id}
	found, err := storage.GetJSON(ctx, v.Storage, accountPrefix+id, a)
	if err != nil {
		return a, err
	}
	if !found || a.Directory != v.directory.path {
		return a, problemf(accountMissing, "the account does not exist in this directory: register again")
	}
	return a, nil
}

func (a *account) checkUsable(v *acmeRequest) error {
	switch {
	case a.Status != valid:
		return problemf(unauthorized, "the account is %s", a.Status)
	case a.Binding == "" && v.eabPolicy == eabAlwaysRequired:
		return problemf(bindingRequired,
			"the account lacks the required external account binding: register a new account with a key from new-eab")
	}
	return nil
}

func (a *account) storageKey() string { return accountPrefix + a.id }
func (a *account) dueID() string      { return dueACME + "account/" + a.id }

// recordUse postpones the account's deletion as idle.
func (a *account) recordUse(v storage.View) error {
	if time.Since(time.Unix(a.Used, 0)) < recordUseInterval {
		return nil
	}
	a.Used = time.Now().Unix()
	return storage.PutJSON(v, a.storageKey(), a)
}

func (a *account) response(v *acmeRequest, status int) *engine.Response {
	body := accountResponse{Status: a.Status, Contact: a.Contact, Orders: v.url("orders")}
	return withLocation(jsonResponse(status, body), v.url("account/"+a.id))
}

func checkContacts(list []string) error {
	if len(list) > maxContacts {
		return problemf(invalidContact, "an account can have at most %d contacts", maxContacts)
	}

	for _, s := range list {
		address, isMailto := strings.CutPrefix(s, "mailto:")
		parsed, err := mail.ParseAddress(address)
		isBareAddress := err == nil && parsed.Address == address
		if !isMailto || !isBareAddress || len(s) > 320 {
			return problemf(invalidContact, "a contact must have the form mailto:ADDRESS, with one e-mail address")
		}
	}
	return nil
}

func newAccount(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	var in struct {
		Contact      []string        `json:"contact"`
		OnlyExisting bool            `json:"onlyReturnExisting"`
		Binding      json.RawMessage `json:"externalAccountBinding"`
	}
	if err := v.decodePayload(&in); err != nil {
		return nil, err
	}

	indexKey := accountKeyPrefix + v.key.thumbprint + "/" + v.directory.path
	e, err := v.Storage.Get(ctx, indexKey)
	if err != nil {
		return nil, err
	}
	if e.Exists() {
		a, err := v.loadAccountByURL(ctx, v.url("account/"+string(e.Value)))
		if err != nil {
			return nil, err
		}
		if a.Status != valid {
			return nil, problemf(unauthorized, "the account with this key is %s", a.Status)
		}
		return a.response(v, http.StatusOK), a.recordUse(v.Storage)
	}

	if in.OnlyExisting {
		return nil, problemf(accountMissing, "no account exists for this key")
	}
	if err := checkContacts(in.Contact); err != nil {
		return nil, err
	}

	now := time.Now()
	a := &account{
		Status:    valid,
		Contact:   in.Contact,
		Directory: v.directory.path,
		Created:   now.Unix(),
		Used:      now.Unix(),
		id:        uuid.NewV4().String(),
	}
	a.Key, err = json.Marshal(v.key.JSONWebKey)
	if err != nil {
		return nil, err
	}

	if len(in.Binding) > 0 && string(in.Binding) != "null" {
		a.Binding, err = v.consumeBinding(ctx, in.Binding)
		if err != nil {
			return nil, err
		}
	} else if v.eabPolicy != eabNotRequired {
		return nil, problemf(bindingRequired,
			"an external account binding is required: ask the server's operator to generate a key at %s/new-eab", v.directory.path)
	}

	v.Storage.Put(indexKey, []byte(a.id))
	v.Due.Add(now.Add(accountIdleTimeout).Unix(), a.dueID())
	return a.response(v, http.StatusCreated), storage.PutJSON(v.Storage, a.storageKey(), a)
}

// updateAccount reads an account, changes its contacts, or deactivates it.
func updateAccount(_ context.Context, v *acmeRequest) (*engine.Response, error) {
	if v.Data.String("kid") != v.account.id {
		return nil, problemf(unauthorized, "the account that signed the request is not the account in the URL")
	}

	var in struct {
		Contact *[]string `json:"contact"`
		Status  string    `json:"status"`
	}
	if err := v.decodePayload(&in); err != nil {
		return nil, err
	}

	switch in.Status {
	case "", valid:
	case deactivated:
		v.account.Status = deactivated
	default:
		return nil, problemf(malformed, "a client can change an account's status only to \"deactivated\"")
	}
	if in.Contact != nil {
		if err := checkContacts(*in.Contact); err != nil {
			return nil, err
		}
		v.account.Contact = *in.Contact
	}

	if in.Contact == nil && in.Status == "" {
		return v.account.response(v, http.StatusOK), nil
	}
	return v.account.response(v, http.StatusOK), storage.PutJSON(v.Storage, v.account.storageKey(), v.account)
}

// changeKey replaces the account's key (RFC 8555, 7.3.5). The request's payload is an inner JWS, signed with the new key.
func changeKey(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	inner, err := parseJWS(string(v.payload), accountAlgorithms())
	if err != nil {
		return nil, err
	}
	k, err := newAccountKey(inner.header.JSONWebKey)
	if err != nil {
		return nil, err
	}
	payload, err := inner.Verify(k.JSONWebKey)
	if err != nil {
		return nil, problemf(malformed, "the signature of the inner JWS is invalid")
	}

	var in struct {
		Account string           `json:"account"`
		OldKey  *jose.JSONWebKey `json:"oldKey"`
	}
	err = json.Unmarshal(payload, &in)
	urlsMatch := inner.url == v.url("key-change") && in.Account == v.url("account/"+v.account.id)
	if err != nil || !urlsMatch || in.OldKey == nil || !samePublic(v.key.Key, in.OldKey.Key) {
		return nil, problemf(malformed, "the inner JWS must have the same url as the outer JWS, "+
			"and its payload must contain the account's URL and the account's old key")
	}

	indexKey := accountKeyPrefix + k.thumbprint + "/" + v.directory.path
	e, err := v.Storage.Get(ctx, indexKey)
	if err != nil {
		return nil, err
	}
	if e.Exists() {
		conflict := problemf(malformed, "an account already uses this key")
		conflict.Status = http.StatusConflict
		return nil, conflict
	}

	v.account.Key, err = json.Marshal(k.JSONWebKey)
	if err != nil {
		return nil, err
	}
	v.Storage.Delete(accountKeyPrefix + v.key.thumbprint + "/" + v.directory.path)
	v.Storage.Put(indexKey, []byte(v.account.id))
	return v.account.response(v, http.StatusOK), storage.PutJSON(v.Storage, v.account.storageKey(), v.account)
}

// expireAccount deletes an idle account that has no orders, or else schedules the next check.
func expireAccount(ctx context.Context, req *engine.Request, at int64, id string) error {
	a := &account{id: id}
	found, err := storage.GetJSON(ctx, req.Storage, a.storageKey(), a)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}

	now := max(at, time.Now().Unix())
	idle := int64(accountIdleTimeout / time.Second)
	if a.Used == 0 { // the time of the last request is unknown, so treat the account as just used
		a.Used = now
		if err := storage.PutJSON(req.Storage, a.storageKey(), a); err != nil {
			return err
		}
	}
	if a.Used+idle > now {
		req.Due.Add(a.Used+idle, a.dueID())
		return nil
	}

	if later := postponeIfOverdue(at); later != 0 {
		req.Due.Add(later, a.dueID())
		return nil
	}

	orders, err := req.Storage.List(ctx, orderPrefix+id+"/", "", 1)
	if err != nil {
		return err
	}
	if len(orders) > 0 {
		req.Due.Add(now+idle, a.dueID())
		return nil
	}

	k, err := a.key()
	if err != nil {
		return err
	}
	req.Storage.Delete(a.storageKey())
	req.Storage.Delete(accountKeyPrefix + k.thumbprint + "/" + a.Directory)
	return nil
}
