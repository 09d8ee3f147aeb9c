package pki

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/engine/schema"
	"github.com/strongroom/strongroom/internal/storage"
)

// rolePrefix: role/<name> is a role, in the form of the API.
const rolePrefix = "role/"

// roleRoutes are the life of roles.
func (h *issuing) roleRoutes() []engine.Route {
	name, fields := engine.Field{Name: "name", Required: true, Help: "Name of the role."}, param.Fields[role]()
	return []engine.Route{
		{Path: "roles", Help: "List the roles.",
			Fields: []engine.Field{{Name: "after", Help: "List only the names after this one."}, {Name: "limit", Type: engine.Int, Help: "Maximum number of names to return."}}, Answers: engine.Answers{engine.List: engine.Keys{}}, List: listOf(rolePrefix, nil)},
		{Path: "roles/{name}", Help: "A role, which defines the certificates that may be issued." + engine.Replaces, Fields: append([]engine.Field{name, {Name: "backend", Help: "Without effect: accepted because old clients send it."}}, fields...),
			Answers:          engine.Answers{engine.Read: roleResponse(fields), engine.Update: roleResponse(fields), engine.Patch: roleResponse(fields), engine.Delete: engine.Nothing{}},
			VaultCreatesWith: engine.Update,
			Exists: func(ctx context.Context, req *engine.Request) (bool, error) {
				version, err := req.Storage.Version(ctx, rolePrefix+req.Data.String("name"))
				return version != 0, err
			},
			Read: readRole, Write: h.writeRole, Patch: h.patchRole,
			Delete: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
				req.Storage.Delete(rolePrefix + req.Data.String("name"))
				return nil, nil
			}},
	}
}

// roleResponse describes a role in a response.
type roleResponse []engine.Field

// Schema implements schema.Described. Vault has no allowed_ip_sans_cidr, so responses include that field only if it is set.
func (r roleResponse) Schema() schema.Object {
	s := engine.Shown(r).Schema()
	s["required"] = slices.DeleteFunc(s["required"].([]string), func(name string) bool { return name == "allowed_ip_sans_cidr" })
	return s
}

// Recoveries implements engine.Recoverer.
func (*backend) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{"roles": {}, "roles/{name}": engine.RecoverEntry(rolePrefix, "name")}
}

// listOf lists the names below prefix, as show has them.
func listOf(prefix string, show func(string) string) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		names, err := req.Storage.List(ctx, prefix, req.Data.String("after"), int(req.Data.Int("limit")))
		if err != nil {
			return nil, err
		}
		if len(names) == 0 {
			return nil, engine.ErrNotFound
		}
		if show != nil {
			for i := range names {
				names[i] = show(names[i])
			}
		}
		return &engine.Response{Data: map[string]any{"keys": names}}, nil
	}
}

// role is the role of that name, or an error that says there is none.
func (h *issuing) role(ctx context.Context, v storage.View, name string) (*role, error) {
	r, err := cachedAt(ctx, h.roles, v, rolePrefix+name, decodeRole)
	if err == nil && r == nil {
		err = engine.Invalidf("unknown role: %s", name)
	}
	return r, err
}

func readRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	e, err := req.Storage.Get(ctx, rolePrefix+req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if !e.Exists() {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: json.RawMessage(e.Value)}, nil
}

func (h *issuing) writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return h.saveRole(ctx, req, param.New[role]())
}

func (h *issuing) patchRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	r := &role{}
	found, err := storage.GetJSON(ctx, req.Storage, rolePrefix+req.Data.String("name"), r)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, engine.ErrNotFound
	}
	return h.saveRole(ctx, req, r)
}

// saveRole takes over what the caller gave, and checks and writes the role in the form of the API.
func (h *issuing) saveRole(ctx context.Context, req *engine.Request, r *role) (*engine.Response, error) {
	if !validName(req.Data.String("name")) {
		return nil, engine.Invalidf("a role name may contain only letters, digits, underscores, dashes and dots, and must not start or end with a dash or dot")
	}
	if err := param.Update(req.Data, r); err != nil {
		return nil, err
	}
	if err := r.complete(); err != nil {
		return nil, err
	}
	resp := &engine.Response{}
	if r.NoStore && r.Lease {
		r.Lease = false
		resp.Warnings = append(resp.Warnings, "generate_lease was turned off, because no_store is set: revoking a certificate through its lease requires the certificate to be stored")
	}

	c, err := h.signers.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if c.issuer(r.Issuer) == nil {
		resp.Warnings = append(resp.Warnings, "the role cannot issue certificates until the mount has the issuer \""+r.Issuer+"\": generate or import it, or change issuer_ref")
	}

	resp.Data = param.Show(r)
	return resp, storage.PutJSON(req.Storage, rolePrefix+req.Data.String("name"), resp.Data)
}

// complete checks a role, and fills in what it stands for by default.
func (r *role) complete() error {
	r.Issuer = cmp.Or(r.Issuer, "default")
	r.CNValidations = slices.Clone(r.CNValidations) // a cached role may share it
	for i, name := range r.CNValidations {
		r.CNValidations[i] = strings.ToLower(name)
	}
	switch {
	case r.MaxTTL > 0 && r.TTL > r.MaxTTL:
		return engine.Invalidf("ttl is longer than max_ttl: lower ttl or raise max_ttl")
	case r.SerialSource != "json-csr" && r.SerialSource != "json" && r.SerialSource != "":
		return engine.Invalidf("unknown serial_number_source %q: it must be json-csr or json", r.SerialSource)
	case len(r.CNValidations) == 0:
		r.CNValidations = []string{"email", "hostname"}
	case slices.Contains(r.CNValidations, "disabled") && len(r.CNValidations) > 1:
		return engine.Invalidf("cn_validations: \"disabled\" cannot be combined with other values")
	}
	for _, v := range r.CNValidations {
		if !slices.Contains([]string{"email", "hostname", "disabled"}, v) {
			return engine.Invalidf("unknown cn_validations %q: it must be email, hostname or disabled", v)
		}
	}
	if r.KeyType != "any" {
		k, err := parseKind(r.KeyType, r.KeyBits)
		if err != nil {
			return err
		}
		r.KeyBits = int64(k.bits)
	}
	if err := (signature{bits: r.SignatureBits}).check(); err != nil {
		return err
	}
	if r.NotAfter != "" {
		if _, err := time.Parse(time.RFC3339, r.NotAfter); err != nil {
			return engine.Invalidf("unable to parse not_after: it must be of the form YYYY-MM-ddTHH:MM:SSZ")
		}
	}
	if _, err := parseRanges("allowed_ip_sans_cidr", r.IPRanges); err != nil {
		return err
	}
	for _, s := range r.Others {
		if _, err := parseOther(s); s != "*" && err != nil {
			return err
		}
	}
	_, err := r.template()
	return err
}
