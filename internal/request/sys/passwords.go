package sys

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/password"
	"github.com/strongroom/strongroom/internal/request/call"
)

// passwordRoutes serve sys/policies/password
// (https://developer.hashicorp.com/vault/api-docs/system/policies-password).
func passwordRoutes() []engine.Route {
	fields := []engine.Field{{Name: "name", Help: "Name of the password policy."}, {Name: "policy", Help: "The rules, in HCL or JSON, optionally base64-encoded."}}
	return []engine.Route{
		{Path: "policies/password", Help: "List the password policies.", AnyNode: true, Answers: engine.Answers{engine.List: engine.Keys{}}, List: call.Handle(listPasswordPolicies)},
		{Path: "policies/password/{name}", Help: "Read, write or delete a password policy.", Fields: fields, AnyNode: true, Answers: engine.Answers{engine.Read: passwordPolicyText{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read: call.Handle(readPasswordPolicy), Write: call.Handle(writePasswordPolicy), Delete: call.Handle(deletePasswordPolicy)},
		{Path: "policies/password/{name}/generate", Help: "Generate a password from a password policy.", Fields: fields[:1], AnyNode: true, Answers: engine.Answers{engine.Read: generatedPassword{}}, Read: call.Handle(generatePassword)},
	}
}

type passwordPolicyText struct {
	Policy string `json:"policy"`
}

type generatedPassword struct {
	Password string `json:"password"`
}

func listPasswordPolicies(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	names, err := c.Tx.View(password.Key(c.Namespace, "")).List(ctx, "", "", 0)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: map[string]any{"keys": names}}, nil
}

// passwordPolicy returns the text of the policy that req names. Names are case-sensitive, but older releases stored them in
// lower case. That spelling is the fallback, if the caller may read it too.
func passwordPolicy(ctx context.Context, c *call.Call, req *engine.Request) (string, error) {
	name := req.Data.String("name")
	e, err := c.Tx.Get(ctx, password.Key(c.Namespace, name))
	if err == nil && !e.Exists() {
		d := c.ACL.Decide(engine.Read, c.Prefix+"sys/"+strings.ToLower(req.Path), nil)
		if d.Allowed && c.Wrap.TTL >= d.MinWrappingTTL {
			e, err = c.Tx.Get(ctx, password.Key(c.Namespace, strings.ToLower(name)))
		}
	}
	if err == nil && !e.Exists() {
		err = engine.Errorf(engine.NotFound, "there is no password policy %q: sys/policies/password lists the existing policies", name)
	}
	return string(e.Value), err
}

// warnOfLowerCase warns after a write or delete if name also exists in lower case. The caller may have meant that policy,
// because older releases stored names in lower case.
func warnOfLowerCase(ctx context.Context, c *call.Call, name string) (*engine.Response, error) {
	lower := strings.ToLower(name)
	if lower == name {
		return nil, nil
	}
	if version, err := c.Tx.Version(ctx, password.Key(c.Namespace, lower)); err != nil || version == 0 {
		return nil, err
	}
	return &engine.Response{Warnings: []string{fmt.Sprintf("names are case-sensitive: this request did not change the password policy %q, whose name differs only in case", lower)}}, nil
}

func readPasswordPolicy(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	text, err := passwordPolicy(ctx, c, req)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"policy": text}}, nil
}

func writePasswordPolicy(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	text := req.Data.String("policy")
	if text == "" {
		return nil, engine.Invalidf("missing policy")
	}
	if b, err := base64.StdEncoding.DecodeString(text); err == nil && len(b) > 0 {
		text = string(b)
	}
	p, err := password.Parse(text)
	if err != nil {
		return nil, engine.Invalidf("invalid password policy: %v", err)
	}
	if _, err := p.Generate(); err != nil {
		return nil, engine.Invalidf("no password can meet this policy: %v", err)
	}
	c.Tx.Put(password.Key(c.Namespace, req.Data.String("name")), []byte(text))
	return warnOfLowerCase(ctx, c, req.Data.String("name"))
}

func deletePasswordPolicy(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	c.Tx.Delete(password.Key(c.Namespace, req.Data.String("name")))
	return warnOfLowerCase(ctx, c, req.Data.String("name"))
}

func generatePassword(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	text, err := passwordPolicy(ctx, c, req)
	if err != nil {
		return nil, err
	}
	p, err := password.Parse(text)
	if err != nil {
		return nil, err
	}
	generated, err := p.Generate()
	if err != nil {
		return nil, engine.Invalidf("failed to generate a password: %v", err)
	}
	return &engine.Response{Data: map[string]any{"password": generated}}, nil
}
