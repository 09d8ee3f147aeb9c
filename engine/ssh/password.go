package ssh

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// passwordPrefix: password/<SHA-256 of it> is what a one-time password is good for.
const passwordPrefix = "password/"

// What hosts send to see whether they reach the server, and what it answers.
const (
	echoRequest  = "verify-echo-request"
	echoResponse = "verify-echo-response"
)

// login is what a one-time password is good for. Verifying it answers this.
type login struct {
	User string `json:"username"`
	IP   string `json:"ip"`
	Role string `json:"role_name"`
}

// lent is a one-time password as it is stored.
type lent struct {
	login
	Until int64 `json:"until"` // Unix time
}

// credential is a one-time password.
type credential struct {
	Key  string `json:"key" help:"The password."`
	Type string `json:"key_type"`
	User string `json:"username"`
	IP   string `json:"ip"`
	Port int64  `json:"port"`
}

type echo struct {
	Message string `json:"message"`
}

// rolesOf are the roles of an address.
type rolesOf struct {
	Roles []string `json:"roles"`
}

func (b *backend) passwordRoutes() []engine.Route {
	ip := engine.Field{Name: "ip", Required: true, Help: "IP address of the host."}
	return []engine.Route{
		{Path: "creds/{role}", Help: "Lend a password that lets a user into a host once.", Answers: engine.Answers{engine.Update: credential{}}, Write: b.lend,
			Fields: []engine.Field{roleField(), ip, {Name: "username", Help: "User of the host; the role's default user if it is left out."}}},
		{Path: "verify", Help: "Ask, as a host, whether a one-time password is good. It is used up by that.", Public: true,
			Answers: engine.Answers{engine.Update: engine.Either{login{}, echo{}}}, Write: verify,
			Fields: []engine.Field{{Name: "otp", Required: true, Help: "The password."}}},
		{Path: "lookup", Help: "The roles of type otp that are for a host.", Answers: engine.Answers{engine.Update: rolesOf{}}, Write: b.lookup, Fields: []engine.Field{ip}},
	}
}

// hashed is the place of a one-time password. It is random, so its hash says nothing of it.
func hashed(password string) string {
	sum := sha256.Sum256([]byte(password))
	return passwordPrefix + hex.EncodeToString(sum[:])
}

// address is the host that a request names.
func address(d engine.Data) (netip.Addr, error) {
	ip, err := netip.ParseAddr(strings.TrimSpace(d.String("ip")))
	if err != nil || ip.Zone() != "" {
		return ip, engine.Invalidf("invalid IP %q: it must be an address such as 10.0.0.1, not a name", d.String("ip"))
	}
	return ip.Unmap(), nil
}

// lend makes a one-time password. Its lease ends it if nobody has used it by then.
func (b *backend) lend(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("role")
	r, err := b.role(ctx, req.Storage, name, typeOTP)
	if err != nil {
		return nil, err
	}
	ip, err := address(req.Data)
	if err != nil {
		return nil, err
	}
	zero, err := zeroAddress(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if !r.covers(ip) && !slices.Contains(zero.Roles, name) {
		return nil, engine.Invalidf("IP %s does not belong to role %s: its cidr_list and exclude_cidr_list do not allow it", ip, name)
	}
	user, err := r.fillDefaultUser(r.DefaultUser, req.Caller)
	if err != nil {
		return nil, err
	}
	if asked := req.Data.String("username"); asked != "" && asked != user {
		if r.Users != wildcard && !slices.Contains(filled(r.Users, r.UsersTemplate, req.Caller), asked) {
			return nil, engine.Invalidf("username %s is not present in allowed users list of the role", asked)
		}
		user = asked
	}
	ttl, err := r.life(0, req.Mount)
	if err != nil {
		return nil, err
	}
	password, err := engine.Once(req, "password", func() (uuid.UUID, error) { return uuid.NewRandom() })
	if err != nil {
		return nil, fmt.Errorf("ssh: make password: %w", err)
	}
	place := hashed(password.String())
	if err := storage.PutJSON(req.Storage, place, lent{login{user, ip.String(), name}, time.Now().Add(ttl).Unix()}); err != nil {
		return nil, err
	}
	return &engine.Response{
		Data:  credential{password.String(), typeOTP, user, ip.String(), r.Port},
		Lease: &engine.Lease{TTL: ttl, MaxTTL: ttl, Revoke: []byte(place)},
	}, nil
}

// Revoke implements engine.Revoker: the password is good no more.
func (b *backend) Revoke(_ context.Context, req *engine.Request, place []byte) error {
	req.Storage.Delete(string(place))
	return nil
}

// verify uses a password up. Of two requests at once one commits, and the other finds nothing.
func verify(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	password := req.Data.String("otp")
	if password == echoRequest {
		return &engine.Response{Data: echo{echoResponse}}, nil
	}
	var l lent
	place := hashed(password)
	found, err := storage.GetJSON(ctx, req.Storage, place, &l)
	if err != nil {
		return nil, err
	}
	if !found || time.Now().Unix() >= l.Until {
		return nil, engine.Invalidf("OTP not found: it was used, is over, or never was")
	}
	req.Storage.Delete(place)
	return &engine.Response{Data: l.login}, nil
}

// lookup lists the roles that lend passwords for a host.
func (b *backend) lookup(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	ip, err := address(req.Data)
	if err != nil {
		return nil, err
	}
	zero, err := zeroAddress(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	names, err := req.Storage.List(ctx, rolePrefix, "", 0)
	if err != nil {
		return nil, err
	}
	out := rolesOf{Roles: []string{}}
	for _, name := range names {
		place := rolePrefix + name
		r, _, err := b.roles.Get(ctx, req.Storage, place, place, decodeRole)
		if err != nil {
			return nil, fmt.Errorf("ssh: read %s: %w", place, err)
		}
		if r != nil && r.Type == typeOTP && r.covers(ip) && !slices.Contains(zero.Roles, name) {
			out.Roles = append(out.Roles, name)
		}
	}
	out.Roles = append(out.Roles, zero.Roles...)
	return &engine.Response{Data: out}, nil
}
