package userpass

import (
	"context"
	"strings"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/engine"
)

// minOwnPassword is in characters. It does not apply to a password that an administrator sets, because Vault accepts any.
const minOwnPassword = 12

type ownUser struct {
	Username string `json:"username"`
}

// selfRoutes lets users change their own password. That needs both their login token and the current
// password: the token may be stolen, and the password alone must not bypass a second factor.
func (m *Method) selfRoutes() []engine.Route {
	return []engine.Route{
		{
			Path:    "self",
			Help:    "Read the calling user's name.",
			Self:    true,
			Answers: engine.Answers{engine.Read: ownUser{}},
			Read:    m.readSelf,
		},
		{
			Path:    "self/password",
			Help:    "Change the calling user's password.",
			Self:    true,
			Answers: engine.Answers{engine.Update: engine.Nothing{}},
			Fields: []engine.Field{
				{
					Name: "current_password",
					Help: "The current password. A wrong password counts toward user lockout, as a failed login does.",
				},
				{Name: "password", Help: "The new password, of at least 12 characters and at most 72 bytes."},
			},
			Write: m.changeOwnPassword,
			Login: callerName,
		},
	}
}

// callerName comes from the token's entity. Token metadata proves nothing: the token's creator chooses it.
func callerName(req *engine.Request) string { return strings.ToLower(req.Caller.Alias) }

func (m *Method) loadCaller(ctx context.Context, req *engine.Request) (*user, error) {
	if name := callerName(req); name != "" {
		u, err := m.users.Load(ctx, req, name)
		if err != nil {
			return u, err
		}
		if u != nil {
			return u, nil
		}
	}

	return nil, engine.Errorf(engine.Denied, "this token was not issued by the auth method at %s, or the token's user was deleted: "+
		"log in with that auth method first", req.Mount.Path)
}

func (m *Method) readSelf(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if _, err := m.loadCaller(ctx, req); err != nil {
		return nil, err
	}
	return &engine.Response{Data: ownUser{callerName(req)}}, nil
}

func (m *Method) changeOwnPassword(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	u, err := m.loadCaller(ctx, req)
	if err != nil {
		return nil, err
	}

	current, next := req.Data.String("current_password"), req.Data.String("password")
	switch {
	case !u.Token.Admits(req.Remote.Addr()):
		return nil, engine.ErrDenied
	case current == "":
		return nil, engine.Invalidf("current_password is required")
	case next == "":
		return nil, engine.Invalidf("password is required: provide the new password")
	case utf8.RuneCountInString(next) < minOwnPassword:
		return nil, engine.Invalidf("password is too short: use at least %d characters", minOwnPassword)
	}
	if err := checkNewPassword(next); err != nil { // before the password check, so this error cannot reveal its result
		return nil, err
	}

	correct, err := m.check(ctx, string(u.Hash), current)
	if err != nil {
		return nil, err
	}
	if !correct {
		return nil, engine.BadLogin("current_password is wrong")
	}

	changed := *u // the loaded record is shared
	if _, err := m.replacePassword(ctx, req, callerName(req), &changed, &password{Text: engine.Secret(next)}); err != nil {
		return nil, err
	}
	return nil, m.users.Put(req, callerName(req), &changed)
}
