// Package mfaapi serves the login MFA API. Second factors are configured under identity/mfa/, and verified at sys/mfa/validate
// (https://developer.hashicorp.com/vault/api-docs/secret/identity/mfa).
package mfaapi

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"uuid"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/passkey"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

// API serves login MFA in all namespaces. It is safe for concurrent use.
type API struct{ guard *mfa.Guard }

// New returns an API that uses guard.
func New(guard *mfa.Guard) *API { return &API{guard} }

// Routes returns the API's routes, relative to identity/.
func (a *API) Routes() []engine.Route {
	return slices.Concat(a.methodRoutes(), unsupportedRoutes(), a.secretRoutes(), a.passkeyRoutes(),
		a.ownPasskeyRoutes(), a.authenticatorRoutes(), a.enforcementRoutes())
}

func methodField() engine.Field { return engine.Field{Name: "method_id", Help: "ID of the method."} }

// methodInfo is the response to reading a method. Only the embedded struct for the method's type is set.
type methodInfo struct {
	ID          string `json:"id"`
	Type        string `json:"type" enum:"totp,webauthn"`
	Name        string `json:"name"`
	SelfEnrol   bool   `json:"enable_self_enrollment"`
	NamespaceID string `json:"namespace_id"`
	Namespace   string `json:"namespace_path"`
	*totpInfo
	*passkey.RelyingParty
}

type totpInfo struct {
	Issuer      string `json:"issuer"`
	Period      int64  `json:"period" help:"Seconds."`
	KeySize     int64  `json:"key_size"`
	QRSize      int64  `json:"qr_size"`
	Algorithm   string `json:"algorithm"`
	Digits      int64  `json:"digits"`
	Skew        int64  `json:"skew"`
	MaxAttempts int64  `json:"max_validation_attempts"`
}

type methodMade struct {
	ID string `json:"method_id"`
}

// unsupportedRoutes rejects Duo, Okta and PingID, which Vault supports.
func unsupportedRoutes() (all []engine.Route) {
	collectionResponses := engine.Answers{engine.Update: engine.Never{}, engine.List: engine.Never{}}
	itemResponses := engine.Answers{engine.Read: engine.Never{}, engine.Update: engine.Never{}, engine.Delete: engine.Never{}}

	for _, methodType := range []string{"duo", "okta", "pingid"} {
		all = append(all, engine.Route{
			Path:    "mfa/method/" + methodType,
			Help:    "Not supported.",
			AnyNode: true,
			Answers: collectionResponses,
			Write:   rejectUnsupportedType,
			List:    rejectUnsupportedType,
		},
			engine.Route{
				Path:    "mfa/method/" + methodType + "/{method_id}",
				Help:    "Not supported.",
				Fields:  []engine.Field{methodField()},
				AnyNode: true,
				Answers: itemResponses,
				Read:    rejectUnsupportedType,
				Write:   rejectUnsupportedType,
				Delete:  rejectUnsupportedType,
			})
	}
	return all
}

func (a *API) methodRoutes() []engine.Route {
	settings := param.Fields[mfa.TOTPConfig]()
	list := engine.Answers{engine.List: engine.Named[methodInfo]{}}
	itemResponses := engine.Answers{engine.Read: methodInfo{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}

	return []engine.Route{
		{Path: "mfa/method", Help: "List the MFA methods.", AnyNode: true, Answers: list, List: call.Handle(listMethods(anyType))},
		{
			Path:    "mfa/method/{method_id}",
			Help:    "An MFA method of any type.",
			Fields:  []engine.Field{methodField()},
			AnyNode: true,
			Answers: engine.Answers{engine.Read: methodInfo{}, engine.Update: engine.Never{}},
			Read:    call.Handle(readMethod(anyType)),
			Write:   rejectUnsupportedType,
		},
		{
			Path:    "mfa/method/totp",
			Help:    "Create or list TOTP methods.",
			Fields:  settings,
			AnyNode: true,
			Answers: engine.Answers{engine.Update: methodMade{}, engine.List: engine.Named[methodInfo]{}},
			Write:   call.Handle(writeTOTPMethod),
			List:    call.Handle(listMethods(mfa.TOTP)),
		},
		{
			Path:    "mfa/method/totp/{method_id}",
			Help:    "A TOTP method, which accepts codes from an authenticator app.",
			Fields:  append([]engine.Field{methodField()}, settings...),
			AnyNode: true,
			Answers: itemResponses,
			Read:    call.Handle(readMethod(mfa.TOTP)),
			Write:   call.Handle(writeTOTPMethod),
			Delete:  call.Handle(a.deleteMethod(mfa.TOTP)),
		},
	}
}

func rejectUnsupportedType(_ context.Context, req *engine.Request) (*engine.Response, error) {
	return nil, engine.Errorf(engine.Unsupported, "identity/%s: only totp and webauthn MFA methods are supported: "+
		"write to identity/mfa/method/totp or identity/mfa/method/webauthn", req.Path)
}

func writeTOTPMethod(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	m, err := loadOrNewMethod(ctx, c, req, mfa.TOTP)
	if err != nil {
		return nil, err
	}
	if m.TOTP == nil {
		m.TOTP = param.New[mfa.TOTPConfig]()
	}

	if err := param.Update(req.Data, m.TOTP); err != nil {
		return nil, err
	}
	m.TOTP.MaxAttempts = cmp.Or(m.TOTP.MaxAttempts, param.New[mfa.TOTPConfig]().MaxAttempts) // 0 selects the default
	if err := m.TOTP.Validate(); err != nil {
		return nil, err
	}

	m.Name = m.TOTP.Name
	return saveMethod(ctx, c, req, m)
}

// loadOrNewMethod returns a new method if method_id is empty.
func loadOrNewMethod(ctx context.Context, c *call.Call, req *engine.Request, methodType string) (*mfa.Method, error) {
	id := req.Data.String("method_id")
	if id == "" {
		return &mfa.Method{ID: uuid.NewV4().String(), Namespace: c.Namespace}, nil
	}

	m, err := loadOwnMethod(ctx, c, id)
	if err != nil {
		return nil, err
	}
	if m == nil {
		return nil, engine.Invalidf("there is no MFA method %q: write to identity/mfa/method/%s to create one", id, methodType)
	}
	return m, checkType(m, methodType)
}

// loadOwnMethod returns a method that c's namespace may change, or nil if there is none. An ancestor's method is an error,
// because the namespace can read and list it.
func loadOwnMethod(ctx context.Context, c *call.Call, id string) (*mfa.Method, error) {
	m, err := mfa.FindMethod(ctx, c.Tx, c.Line(), id)
	if err != nil {
		return nil, err
	}
	if m == nil || m.Namespace == c.Namespace {
		return m, nil
	}

	owner := "the root namespace"
	if n := c.Tree.ByID(m.Namespace); n != nil && n.Path != "" {
		owner = "the namespace " + n.Path
	}
	return nil, engine.Invalidf("the MFA method %q belongs to %s: change or delete it there", id, owner)
}

// saveMethod stores m, and responds with the ID if the method is new. Names must be unique, because clients select methods by name.
func saveMethod(ctx context.Context, c *call.Call, req *engine.Request, m *mfa.Method) (*engine.Response, error) {
	if m.Name != "" {
		all, err := mfa.Methods(ctx, c.Tx, c.Namespace)
		if err != nil {
			return nil, err
		}
		for _, other := range all {
			if other.ID != m.ID && other.Name == m.Name {
				return nil, engine.Invalidf("the MFA method %s already has the name %q", other.ID, m.Name)
			}
		}
	}

	if err := m.Put(c.Tx); err != nil {
		return nil, err
	}
	if req.Data.String("method_id") != "" {
		return nil, nil
	}
	return &engine.Response{Data: methodMade{m.ID}}, nil
}

// anyType is the method type for routes that accept every method.
const anyType = ""

// checkType rejects a method whose type does not match the route. Handlers rely on this check. It also stops a caller
// from bypassing an ACL policy by putting a different type in the request path.
func checkType(m *mfa.Method, methodType string) error {
	if methodType != anyType && m.Type() != methodType {
		return engine.Invalidf("there is no MFA method %q of type %s: the method exists, but its type is %s, "+
			"so use the paths under identity/mfa/method/%[3]s", m.ID, methodType, m.Type())
	}
	return nil
}

// requireMethod looks in c's namespace and its ancestors.
func requireMethod(ctx context.Context, c *call.Call, id, methodType string) (*mfa.Method, error) {
	if id == "" {
		return nil, engine.Invalidf("the method_id parameter is required")
	}

	m, err := mfa.FindMethod(ctx, c.Tx, c.Line(), id)
	if err != nil {
		return nil, err
	}
	if m == nil {
		return nil, engine.Invalidf("there is no MFA method %q", id)
	}
	return m, checkType(m, methodType)
}

func describeMethod(c *call.Call, m *mfa.Method) methodInfo {
	out := methodInfo{ID: m.ID, Type: m.Type(), Name: m.Name, SelfEnrol: m.SelfEnrol, NamespaceID: m.Namespace}
	if n := c.Tree.ByID(m.Namespace); n != nil {
		out.Namespace = n.Path
	}

	if m.Passkeys != nil {
		out.RelyingParty = &m.Passkeys.RelyingParty
		return out
	}
	t := m.TOTP
	out.totpInfo = &totpInfo{t.Issuer, t.Period, t.KeySize, t.QRSize, t.Algorithm, t.Digits, t.Skew, t.MaxAttempts}
	return out
}

func readMethod(methodType string) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		m, err := mfa.FindMethod(ctx, c.Tx, c.Line(), req.Data.String("method_id"))
		if err != nil {
			return nil, err
		}
		if m == nil {
			return nil, engine.ErrNotFound
		}
		if err := checkType(m, methodType); err != nil {
			return nil, err
		}
		return &engine.Response{Data: describeMethod(c, m)}, nil
	}
}

// listMethods includes the methods of ancestor namespaces.
func listMethods(methodType string) func(context.Context, *call.Call, *engine.Request) (*engine.Response, error) {
	return func(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
		out := engine.Named[methodInfo]{Keys: []string{}, Info: map[string]methodInfo{}}
		for _, ns := range c.Line() {
			all, err := mfa.Methods(ctx, c.Tx, ns)
			if err != nil {
				return nil, err
			}
			for _, m := range all {
				if methodType == anyType || m.Type() == methodType {
					out.Keys = append(out.Keys, m.ID)
					out.Info[m.ID] = describeMethod(c, &m)
				}
			}
		}

		if len(out.Keys) == 0 {
			return nil, engine.ErrNotFound
		}
		return &engine.Response{Data: out}, nil
	}
}

func (a *API) deleteMethod(methodType string) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		m, err := loadOwnMethod(ctx, c, req.Data.String("method_id"))
		if err != nil {
			return nil, err
		}
		if m == nil {
			return nil, nil
		}
		if err := checkType(m, methodType); err != nil {
			return nil, err
		}

		for _, n := range append(c.Tree.Below(c.Here, false), c.Here) { // enforcements in descendant namespaces may use the method too
			all, err := a.guard.Enforcements(ctx, c.Tx, n.ID)
			if err != nil {
				return nil, err
			}
			if users := mfa.UsedBy(all, m.ID); len(users) > 0 {
				return nil, engine.Invalidf("the MFA method cannot be deleted: it is used by these login enforcements: %s",
					strings.Join(users, ", "))
			}
		}

		mfa.DeleteMethod(req, m.ID)
		return nil, nil
	}
}
