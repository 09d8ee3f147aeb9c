package sys

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/password"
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

// storedPasswordPolicy returns the name under which the policy of req is stored, or would be created. Names are case-sensitive,
// but old data has "Staff" as "staff". So a name without a policy of its own selects an existing one in lower case.
// A write or delete does so only if that policy's spelling is unknown. The caller then needs access to both names,
// or "Staff" would bypass a rule for "staff".
func storedPasswordPolicy(ctx context.Context, c *call.Call, req *engine.Request) (name string, allowed bool, err error) {
	name = req.Data.String("name")
	if version, err := c.Tx.Version(ctx, password.Key(c.Namespace, name)); err != nil || version != 0 {
		return name, true, err
	}
	lower := strings.ToLower(name)
	if version, err := c.Tx.Version(ctx, password.Key(c.Namespace, lower)); err != nil || version == 0 {
		return name, true, err
	}
	if req.Operation != engine.Read {
		if version, err := c.Tx.Version(ctx, password.ExactKey(c.Namespace, lower)); err != nil || version != 0 {
			return name, true, err
		}
	}
	params := map[string]policy.Param{}
	if req.Data.Has("policy") {
		value, _ := json.Marshal(req.Data.String("policy")) // a string always encodes
		params["policy"] = policy.Param{Value: value, Type: engine.String}
	}
	path := c.Prefix + "sys/" + strings.ToLower(strings.TrimSuffix(req.Path, "/"))
	d := c.ACL.Lowercased().Decide(req.Operation, path, func() map[string]policy.Param { return params })
	return lower, d.Allowed && c.Wrap.TTL >= d.MinWrappingTTL, nil
}

// passwordPolicy returns the text of the policy that req names.
func passwordPolicy(ctx context.Context, c *call.Call, req *engine.Request) (string, error) {
	name, allowed, err := storedPasswordPolicy(ctx, c, req)
	if err != nil {
		return "", err
	}
	e, err := c.Tx.Get(ctx, password.Key(c.Namespace, name))
	if err == nil && (!allowed || !e.Exists()) {
		return "", engine.Errorf(engine.NotFound, "there is no password policy %q: sys/policies/password lists the existing policies", req.Data.String("name"))
	}
	return string(e.Value), err
}

// changePasswordPolicy calls change with the stored name of the policy that req names. It warns if the name also exists in lower case.
func changePasswordPolicy(ctx context.Context, c *call.Call, req *engine.Request, change func(name string) error) (*engine.Response, error) {
	name, allowed, err := storedPasswordPolicy(ctx, c, req)
	if err != nil {
		return nil, err
	}
	given := req.Data.String("name")
	if !allowed {
		return nil, engine.Errorf(engine.Denied, "permission denied: %q selects the password policy %q, so the token needs access to both names", given, name)
	}
	if err := change(name); err != nil {
		return nil, err
	}
	lower := strings.ToLower(given)
	if name != given {
		return &engine.Response{Warnings: []string{fmt.Sprintf("this request applied to the password policy %q, because none is named %q", name, given)}}, nil
	}
	if version, err := c.Tx.Version(ctx, password.Key(c.Namespace, lower)); err != nil || version == 0 || lower == given {
		return nil, err
	}
	c.Tx.Put(password.ExactKey(c.Namespace, lower), []byte("1")) // or repeating a delete would remove that policy too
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
	return changePasswordPolicy(ctx, c, req, func(name string) error {
		version, err := c.Tx.Version(ctx, password.Key(c.Namespace, name))
		if version == 0 {
			c.Tx.Put(password.ExactKey(c.Namespace, name), []byte("1"))
		}
		c.Tx.Put(password.Key(c.Namespace, name), []byte(text))
		return err
	})
}

func deletePasswordPolicy(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return changePasswordPolicy(ctx, c, req, func(name string) error {
		c.Tx.Delete(password.Key(c.Namespace, name))
		c.Tx.Delete(password.ExactKey(c.Namespace, name))
		return nil
	})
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
