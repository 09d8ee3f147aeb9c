package pki

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// orderPrefix: acme/order/<account>/<id> stores an order with its authorizations.
	orderPrefix     = "acme/order/"
	orderTTL        = 24 * time.Hour // how long a client has to finalize an order
	maxIdentifiers  = 100
	maxListedOrders = 1000
)

// acmeOrder is the stored form of an order, which is a client's request for a certificate.
type acmeOrder struct {
	Status         string           `json:"status"` // pending, valid or invalid; the state method derives "ready" from the authorizations
	Authorizations []*authorization `json:"authorizations"`
	Expires        int64            `json:"expires"`            // Unix time in seconds
	Serial         string           `json:"serial,omitempty"`   // the certificate's serial number in hex
	Issuer         string           `json:"issuer,omitempty"`   // ID
	Replaces       string           `json:"replaces,omitempty"` // client-supplied ID of the certificate that this order renews (RFC 9773, 5)
	Profile        string           `json:"profile,omitempty"`  // the role that the client chose

	account, id string
}

// authorization tracks the validation of one name in an order.
type authorization struct {
	Type           string   `json:"type"`  // dns or ip
	Value          string   `json:"value"` // the DNS name or IP address; a wildcard name is stored without its leading "*."
	Wildcard       bool     `json:"wildcard,omitempty"`
	Status         string   `json:"status"`
	Token          string   `json:"token"`
	ChallengeType  string   `json:"tried,omitempty"` // the challenge type that the client chose
	FailedAttempts int      `json:"looks,omitempty"` // number of failed validation attempts
	ValidatedAt    int64    `json:"validated,omitempty"`
	Problem        *problem `json:"error,omitempty"`
}

// identifier is a DNS name or an IP address in ACME's wire format.
type identifier struct {
	Type  string `json:"type"`
	Value string `json:"value"`
}

// orderResponse is an order as the client sees it (RFC 8555, 7.1.3).
type orderResponse struct {
	Status         string       `json:"status"`
	Expires        string       `json:"expires"`
	Identifiers    []identifier `json:"identifiers"`
	Authorizations []string     `json:"authorizations"`
	Finalize       string       `json:"finalize"`
	Certificate    string       `json:"certificate,omitempty"`
	Replaces       string       `json:"replaces,omitempty"`
	Profile        string       `json:"profile,omitempty"`
	Problem        *problem     `json:"error,omitempty"`
}

func (o *acmeOrder) storageKey() string { return orderPrefix + o.account + "/" + o.id }
func (o *acmeOrder) dueID() string      { return dueACME + "order/" + o.account + "/" + o.id }

// state returns the order's status. For a pending order, the status depends on the authorizations and the expiry time.
func (o *acmeOrder) state() string {
	if o.Status != pending {
		return o.Status
	}

	state := ready
	for _, authz := range o.Authorizations {
		switch authz.Status {
		case valid:
		case pending, processing:
			state = pending
		default:
			return invalid
		}
	}

	if time.Now().Unix() > o.Expires {
		return invalid
	}
	return state
}

func (authz *authorization) name() string {
	if authz.Wildcard {
		return "*." + authz.Value
	}
	return authz.Value
}

func (authz *authorization) identifier() identifier { return identifier{authz.Type, authz.name()} }

func (o *acmeOrder) response(v *acmeRequest, status int) *engine.Response {
	out := orderResponse{
		Status:   o.state(),
		Expires:  time.Unix(o.Expires, 0).UTC().Format(time.RFC3339),
		Finalize: v.url("order/" + o.id + "/finalize"),
		Replaces: o.Replaces,
		Profile:  o.Profile,
	}

	for n, authz := range o.Authorizations {
		out.Identifiers = append(out.Identifiers, authz.identifier())
		out.Authorizations = append(out.Authorizations, v.url("authorization/"+o.id+"."+strconv.Itoa(n)))
		if authz.Problem != nil {
			out.Problem = authz.Problem
		}
	}
	if o.Status == valid {
		out.Certificate = v.url("order/" + o.id + "/cert")
	}
	return withLocation(jsonResponse(status, out), v.url("order/"+o.id))
}

// parse validates and normalizes the identifier, and returns a pending authorization for the normalized value.
func (i identifier) parse() (*authorization, error) {
	authz := &authorization{Type: i.Type, Value: strings.ToLower(i.Value), Status: pending}
	switch i.Type {
	case "ip":
		ip := net.ParseIP(i.Value)
		if ip == nil {
			return nil, problemf(malformed, "%q is not an IP address", i.Value)
		}
		authz.Value = ip.String()
	case "dns":
		authz.Value, authz.Wildcard = strings.CutPrefix(authz.Value, "*.")
		if !isHost(authz.Value) || strings.HasSuffix(authz.Value, ".") || net.ParseIP(authz.Value) != nil {
			return nil, problemf(rejectedIdentifier,
				"%q is not a valid DNS host name; internationalized names must be in Punycode", i.Value)
		}
	default:
		return nil, problemf(unsupportedIdent, "an identifier's type must be dns or ip")
	}

	token := make([]byte, 32)
	rand.Read(token) // crypto/rand never fails
	authz.Token = base64.RawURLEncoding.EncodeToString(token)
	return authz, nil
}

func (h *acme) newOrder(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	var in struct {
		Identifiers []identifier `json:"identifiers"`
		NotBefore   string       `json:"notBefore"`
		NotAfter    string       `json:"notAfter"`
		Replaces    string       `json:"replaces"`
		Profile     string       `json:"profile"`
	}
	if err := v.decodePayload(&in); err != nil {
		return nil, err
	}
	if len(in.Identifiers) == 0 || len(in.Identifiers) > maxIdentifiers {
		return nil, problemf(malformed, "an order must have 1 to %d identifiers", maxIdentifiers)
	}
	if in.NotBefore != "" || in.NotAfter != "" {
		return nil, problemf(malformed, "notBefore and notAfter are not supported: the role or profile sets the certificate's lifetime")
	}

	o := &acmeOrder{
		Status:   pending,
		Expires:  time.Now().Add(orderTTL).Unix(),
		Replaces: in.Replaces,
		Profile:  in.Profile,
		account:  v.account.id,
		id:       uuid.NewV4().String(),
	}
	for _, i := range in.Identifiers {
		authz, err := i.parse()
		if err != nil {
			return nil, err
		}
		isDuplicate := func(other *authorization) bool { return other.Type == authz.Type && other.name() == authz.name() }
		if !slices.ContainsFunc(o.Authorizations, isDuplicate) {
			o.Authorizations = append(o.Authorizations, authz)
		}
	}

	r, _, err := h.roleAndIssuer(ctx, v, in.Profile)
	if err != nil {
		return nil, err
	}
	if err := r.withOptionalCommonName().check(o.names("")); err != nil {
		return nil, asProblem(rejectedIdentifier, err)
	}

	if in.Replaces != "" {
		if err := v.recordReplacement(ctx, o); err != nil {
			return nil, err
		}
	}
	v.Due.Add(o.Expires, o.dueID())
	return o.response(v, http.StatusCreated), storage.PutJSON(v.Storage, o.storageKey(), o)
}

// loadOrder finds only orders of the account that signed the request.
func (v *acmeRequest) loadOrder(ctx context.Context, id string) (*acmeOrder, error) {
	o := &acmeOrder{account: v.account.id, id: id}
	if !isUUID(id) {
		return nil, orderNotFound()
	}

	found, err := storage.GetJSON(ctx, v.Storage, o.storageKey(), o)
	if err != nil {
		return o, err
	}
	if !found {
		return o, orderNotFound()
	}
	return o, nil
}

func orderNotFound() error {
	notFound := problemf(malformed, "this account has no such order, or the order has expired")
	notFound.Status = http.StatusNotFound
	return notFound
}

func showOrder(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	o, err := v.loadOrder(ctx, v.Data.String("order_id"))
	if err != nil {
		return nil, err
	}
	return o.response(v, http.StatusOK), nil
}

func listOrders(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	ids, err := v.Storage.List(ctx, orderPrefix+v.account.id+"/", "", maxListedOrders)
	if err != nil {
		return nil, err
	}

	urls := make([]string, len(ids))
	for n, id := range ids {
		urls[n] = v.url("order/" + id)
	}
	return jsonResponse(http.StatusOK, map[string][]string{"orders": urls}), nil
}

// expireACME removes an expired order or an idle account, depending on the prefix of id.
func expireACME(ctx context.Context, req *engine.Request, at int64, id string) error {
	kind, id, _ := strings.Cut(id, "/")
	if kind == "account" {
		return expireAccount(ctx, req, at, id)
	}

	o := &acmeOrder{}
	o.account, o.id, _ = strings.Cut(id, "/")
	if _, err := storage.GetJSON(ctx, req.Storage, o.storageKey(), o); err != nil {
		return err
	}
	if o.Expires > at {
		return nil // an unexpired order needs no new check, because one is already scheduled for o.Expires
	}

	req.Storage.Delete(o.storageKey())
	if o.Serial != "" {
		req.Storage.Delete(certOwnerPrefix + o.Serial)
	}
	return o.unindexAuthorizations(ctx, req.Storage)
}
