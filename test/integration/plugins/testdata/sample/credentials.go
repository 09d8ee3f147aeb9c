package main

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-secure-stdlib/parseutil"
	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

// createUser makes four storage calls, and acts on the outside world between the second and the third.
func (b *backend) createUser(ctx context.Context, req *logical.Request, d *framework.FieldData) (_ *logical.Response, err error) {
	if _, err := get(ctx, req.Storage, "config"); err != nil {
		return nil, err
	}

	name := rand.Text()
	b.inUse.Store(name, true)
	defer func() {
		if err != nil {
			b.inUse.Delete(name)
		}
	}()

	wal, err := framework.PutWAL(ctx, req.Storage, "user", name)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(*dir, "users", name), nil, 0o600); err != nil {
		return nil, err
	}
	record(event{Kind: "create", User: name})
	if err := put(ctx, req.Storage, "data/users/"+name, "issued"); err != nil {
		return nil, err
	}
	if err := framework.DeleteWAL(ctx, req.Storage, wal); err != nil {
		return nil, err
	}
	resp := b.Secret("user").Response(map[string]any{"username": name}, map[string]any{"user": name, "internal": "internal-" + name})
	resp.Secret.TTL, resp.Secret.MaxTTL = seconds(d, "ttl"), 2*time.Hour
	if uses := d.Get("uses").(int); uses != 0 {
		resp.Auth = &logical.Auth{NumUses: uses}
	}
	return resp, nil
}

func (b *backend) renewUser(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	name := req.Secret.InternalData["user"].(string)
	if _, err := get(ctx, req.Storage, "config"); err != nil {
		return nil, err
	}
	record(event{Kind: "extend", User: name})
	if err := put(ctx, req.Storage, "data/users/"+name, "renewed"); err != nil {
		return nil, err
	}
	resp := &logical.Response{Secret: req.Secret}
	resp.Secret.TTL, resp.Secret.MaxTTL = time.Hour, 2*time.Hour
	return resp, nil
}

func (b *backend) revokeUser(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	if locked, err := get(ctx, req.Storage, "data/locked"); locked != "" || err != nil {
		return nil, errors.Join(err, errors.New("the users are locked"))
	}
	return nil, dropUser(ctx, req.Storage, req.Secret.InternalData["user"].(string))
}

func (b *backend) rollBackUser(ctx context.Context, req *logical.Request, _ string, name any) error {
	if _, inUse := b.inUse.Load(name); inUse {
		return errors.New("the user's request has not failed")
	}
	return dropUser(ctx, req.Storage, name.(string))
}

func dropUser(ctx context.Context, s logical.Storage, name string) error {
	if err := os.Remove(filepath.Join(*dir, "users", name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	record(event{Kind: "drop", User: name})
	return s.Delete(ctx, "data/users/"+name)
}

// login grants what the request asks for, if the password is right. As a secrets engine it tries the same.
func (b *backend) login(ctx context.Context, req *logical.Request, d *framework.FieldData) (*logical.Response, error) {
	name := d.Get("name").(string)
	if req.Operation == logical.AliasLookaheadOperation {
		return &logical.Response{Auth: &logical.Auth{Alias: &logical.Alias{Name: name}}}, nil
	}
	if d.Get("password") != "right" {
		return nil, logical.ErrInvalidCredentials
	}
	groups, err := groupAliases(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	cidrs, err := parseutil.ParseAddrs(d.Get("cidrs"))
	if err != nil {
		return nil, err
	}
	auth := &logical.Auth{
		DisplayName: name, Policies: d.Get("policies").([]string), BoundCIDRs: cidrs, NumUses: d.Get("uses").(int),
		Metadata: map[string]string{"name": name}, InternalData: map[string]any{"internal": "internal-" + name},
		Alias: &logical.Alias{Name: name, Metadata: map[string]string{"team": "blue"}}, GroupAliases: groups,
		Period: seconds(d, "period"), ExplicitMaxTTL: seconds(d, "explicit_max_ttl"), NoDefaultPolicy: d.Get("no_default_policy").(bool),
		LeaseOptions: logical.LeaseOptions{TTL: seconds(d, "ttl"), MaxTTL: 2 * time.Hour, Renewable: true},
	}
	if d.Get("batch").(bool) {
		auth.TokenType = logical.TokenTypeBatch
	}
	return &logical.Response{Auth: auth}, nil
}

func (b *backend) renewToken(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	if req.Auth.InternalData["internal"] != "internal-"+req.Auth.Metadata["name"] {
		return nil, errors.New("the token's internal data is lost")
	}
	if locked, err := get(ctx, req.Storage, "data/locked"); locked != "" || err != nil {
		return nil, errors.Join(err, errors.New("the users are locked"))
	}
	groups, err := groupAliases(ctx, req.Storage)
	if req.Auth.Metadata["name"] == "appender" {
		groups = append(req.Auth.GroupAliases, groups...)
	}
	resp := &logical.Response{Auth: req.Auth}
	resp.Auth.TTL, resp.Auth.MaxTTL, resp.Auth.GroupAliases = time.Hour, 2*time.Hour, groups
	return resp, err
}

// groupAliases returns the groups that are stored at data/groups, separated by spaces.
func groupAliases(ctx context.Context, s logical.Storage) (aliases []*logical.Alias, err error) {
	names, err := get(ctx, s, "data/groups")
	for name := range strings.FieldsSeq(names) {
		aliases = append(aliases, &logical.Alias{Name: name})
	}
	return aliases, err
}

func seconds(d *framework.FieldData, name string) time.Duration {
	return time.Duration(d.Get(name).(int)) * time.Second
}
