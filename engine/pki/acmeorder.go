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

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// orderPrefix: acme/order/<account>/<id> is an order with its authorizations.
	orderPrefix    = "acme/order/"
	orderLife      = 24 * time.Hour // until the certificate is made
	maxIdentifiers = 100
	ordersShown    = 1000
)

// acmeOrder is a certificate that a client asks for.
type acmeOrder struct {
	Status   string           `json:"status"` // pending, valid or invalid: whether it is ready, its authorizations say
	Proofs   []*authorization `json:"authorizations"`
	Expires  int64            `json:"expires"`            // Unix, seconds
	Serial   string           `json:"serial,omitempty"`   // of the certificate, hex
	Issuer   string           `json:"issuer,omitempty"`   // ID
	Replaces string           `json:"replaces,omitempty"` // RFC 9773, 5: as the client names the certificate
	Profile  string           `json:"profile,omitempty"`  // that the client chose: a role

	account, id string
}

// authorization is a name that the client has to prove that it controls.
type authorization struct {
	Kind     string   `json:"type"`  // dns or ip
	Value    string   `json:"value"` // of a wildcard, what follows it
	Wildcard bool     `json:"wildcard,omitempty"`
	Status   string   `json:"status"`
	Token    string   `json:"token"`
	Tried    string   `json:"tried,omitempty"` // type of the challenge that was chosen
	Looks    int      `json:"looks,omitempty"` // at the proof, without success
	At       int64    `json:"validated,omitempty"`
	Trouble  *trouble `json:"error,omitempty"`
}

// identifier is a name as clients write it.
type identifier struct {
	Type  string `json:"type"`
	Value string `json:"value"`
}

// orderShown is an order as the client sees it: RFC 8555, 7.1.3.
type orderShown struct {
	Status         string       `json:"status"`
	Expires        string       `json:"expires"`
	Identifiers    []identifier `json:"identifiers"`
	Authorizations []string     `json:"authorizations"`
	Finalize       string       `json:"finalize"`
	Certificate    string       `json:"certificate,omitempty"`
	Replaces       string       `json:"replaces,omitempty"`
	Profile        string       `json:"profile,omitempty"`
	Trouble        *trouble     `json:"error,omitempty"`
}

func (o *acmeOrder) place() string { return orderPrefix + o.account + "/" + o.id }
func (o *acmeOrder) due() string   { return dueACME + "order/" + o.account + "/" + o.id }

// state is the order's status, which follows from what was proved.
func (o *acmeOrder) state() string {
	if o.Status != pending {
		return o.Status
	}
	state := ready
	for _, p := range o.Proofs {
		switch p.Status {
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

func (p *authorization) name() string {
	if p.Wildcard {
		return "*." + p.Value
	}
	return p.Value
}

func (p *authorization) identifier() identifier { return identifier{p.Kind, p.name()} }

func (o *acmeOrder) shown(v *visit, status int) *engine.Response {
	out := orderShown{Status: o.state(), Expires: time.Unix(o.Expires, 0).UTC().Format(time.RFC3339), Finalize: v.url("order/" + o.id + "/finalize"), Replaces: o.Replaces, Profile: o.Profile}
	for n, p := range o.Proofs {
		out.Identifiers = append(out.Identifiers, p.identifier())
		out.Authorizations = append(out.Authorizations, v.url("authorization/"+o.id+"."+strconv.Itoa(n)))
		if p.Trouble != nil {
			out.Trouble = p.Trouble
		}
	}
	if o.Status == valid {
		out.Certificate = v.url("order/" + o.id + "/cert")
	}
	return located(jsonAnswer(status, out), v.url("order/"+o.id))
}

// parse is an identifier to prove, in its canonical form.
func (i identifier) parse() (*authorization, error) {
	p := &authorization{Kind: i.Type, Value: strings.ToLower(i.Value), Status: pending}
	switch i.Type {
	case "ip":
		ip := net.ParseIP(i.Value)
		if ip == nil {
			return nil, troublef(malformed, "%q is not an IP address", i.Value)
		}
		p.Value = ip.String()
	case "dns":
		p.Value, p.Wildcard = strings.CutPrefix(p.Value, "*.")
		if !isHost(p.Value) || strings.HasSuffix(p.Value, ".") || net.ParseIP(p.Value) != nil {
			return nil, troublef(rejected, "%q is not a valid DNS host name; internationalized names must be in Punycode", i.Value)
		}
	default:
		return nil, troublef(unsupportedIdent, "an identifier's type must be dns or ip")
	}
	token := make([]byte, 32)
	rand.Read(token) // never fails: crypto/rand
	p.Token = base64.RawURLEncoding.EncodeToString(token)
	return p, nil
}

func (h *acme) newOrder(ctx context.Context, v *visit) (*engine.Response, error) {
	var in struct {
		Identifiers []identifier `json:"identifiers"`
		NotBefore   string       `json:"notBefore"`
		NotAfter    string       `json:"notAfter"`
		Replaces    string       `json:"replaces"`
		Profile     string       `json:"profile"`
	}
	if err := v.read(&in); err != nil {
		return nil, err
	}
	if len(in.Identifiers) == 0 || len(in.Identifiers) > maxIdentifiers {
		return nil, troublef(malformed, "an order must have 1 to %d identifiers", maxIdentifiers)
	}
	if in.NotBefore != "" || in.NotAfter != "" {
		return nil, troublef(malformed, "notBefore and notAfter are not supported: the role or profile sets the certificate's lifetime")
	}
	o := &acmeOrder{Status: pending, Expires: time.Now().Add(orderLife).Unix(), Replaces: in.Replaces, Profile: in.Profile, account: v.account.id, id: uuid.NewString()}
	for _, i := range in.Identifiers {
		p, err := i.parse()
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(o.Proofs, func(q *authorization) bool { return q.Kind == p.Kind && q.name() == p.name() }) {
			o.Proofs = append(o.Proofs, p)
		}
	}
	r, _, err := h.policy(ctx, v, in.Profile)
	if err != nil {
		return nil, err
	}
	if err := r.withoutCommon().check(o.names("")); err != nil {
		return nil, as(rejected, err)
	}
	if in.Replaces != "" {
		if err := v.replace(ctx, o); err != nil {
			return nil, err
		}
	}
	v.Due.Add(o.Expires, o.due())
	return o.shown(v, http.StatusCreated), storage.PutJSON(v.Storage, o.place(), o)
}

// order is the account's order of that ID.
func (v *visit) order(ctx context.Context, id string) (*acmeOrder, error) {
	o := &acmeOrder{account: v.account.id, id: id}
	if uuid.Validate(id) != nil {
		return nil, noOrder()
	}
	found, err := storage.GetJSON(ctx, v.Storage, o.place(), o)
	if err == nil && !found {
		err = noOrder()
	}
	return o, err
}

func noOrder() error {
	t := troublef(malformed, "this account has no such order, or it has expired")
	t.Status = http.StatusNotFound
	return t
}

func showOrder(ctx context.Context, v *visit) (*engine.Response, error) {
	o, err := v.order(ctx, v.Data.String("order_id"))
	if err != nil {
		return nil, err
	}
	return o.shown(v, http.StatusOK), nil
}

func listOrders(ctx context.Context, v *visit) (*engine.Response, error) {
	ids, err := v.Storage.List(ctx, orderPrefix+v.account.id+"/", "", ordersShown)
	if err != nil {
		return nil, err
	}
	urls := make([]string, len(ids))
	for n, id := range ids {
		urls[n] = v.url("order/" + id)
	}
	return jsonAnswer(http.StatusOK, map[string][]string{"orders": urls}), nil
}

// expireACME removes an order that has expired, or an idle account.
func expireACME(ctx context.Context, req *engine.Request, at int64, id string) error {
	kind, id, _ := strings.Cut(id, "/")
	if kind == "account" {
		return expireAccount(ctx, req, at, id)
	}
	o := &acmeOrder{}
	o.account, o.id, _ = strings.Cut(id, "/")
	if _, err := storage.GetJSON(ctx, req.Storage, o.place(), o); err != nil || o.Expires > at {
		return err // it stands in the index for another time
	}
	req.Storage.Delete(o.place())
	if o.Serial != "" {
		req.Storage.Delete(orderedPrefix + o.Serial)
	}
	return o.unindexProofs(ctx, req.Storage)
}
