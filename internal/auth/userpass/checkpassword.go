package userpass

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

type passwordCheck struct {
	Valid bool `json:"valid" help:"Whether the user exists and has this password."`
}

// checkPasswordRoute needs sudo, because user lockout does not limit its guesses.
func (m *Method) checkPasswordRoute(username engine.Field) engine.Route {
	return engine.Route{
		Path:    "users/{username}/check-password",
		Help:    "Test a user's password without logging in. A wrong password does not count toward user lockout.",
		Sudo:    true,
		Fields:  []engine.Field{username, {Name: "password", Help: "The password to test."}},
		Answers: engine.Answers{engine.Update: passwordCheck{}},
		Write:   m.checkPassword,
	}
}

func (m *Method) checkPassword(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	password := req.Data.String("password")
	if password == "" {
		return nil, engine.Invalidf("password is required")
	}

	u, err := m.users.Load(ctx, req, req.Data.String("username"))
	if err != nil {
		return nil, err
	}
	if u == nil {
		return &engine.Response{Data: passwordCheck{}}, nil
	}

	valid, err := m.check(ctx, string(u.Hash), password)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: passwordCheck{Valid: valid}}, nil
}
