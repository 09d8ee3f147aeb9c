//go:build services

package ldap

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

type object = map[string]any

const bob = "uid=bob," + ldaptest.People

// fixture is a configured engine that reaches a real OpenLDAP through a proxy.
type fixture struct {
	*enginetest.Mounted
	t     *testing.T
	dir   *ldaptest.Directory
	proxy *proxy
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{t: t, dir: ldaptest.New(t)}
	f.proxy = startProxy(t, f.dir)
	f.mount(storage.NewMem())
	config := f.dir.AddManager(t)
	config["url"] = f.proxy.url
	f.write("config", config)
	return f
}

// mount replaces the engine with a new one on store.
func (f *fixture) mount(store storage.Store) {
	f.Mounted = enginetest.New(f.t, store, "ldap/", Factory, nil)
	f.Passwords = literalPolicy{}
}

// literalPolicy generates the policy's name as the password.
type literalPolicy struct{}

func (literalPolicy) Generate(_ context.Context, policy string) (string, error) {
	if policy == "missing" {
		return "", engine.Invalidf("no such password policy")
	}
	return policy, nil
}

func (f *fixture) must(op engine.Operation, path string, body any) (data object) {
	f.t.Helper()
	resp, err := f.Do(op, path, body)
	if err == nil && resp != nil {
		err = json.Unmarshal([]byte(enginetest.JSON(f.t, resp)), &data)
	}
	if err != nil {
		f.t.Fatalf("%s %s: %v", op, path, err)
	}
	return data
}

func (f *fixture) write(path string, body any) {
	f.t.Helper()
	f.must(engine.Update, path, body)
}

func (f *fixture) fails(path string, body any, kind engine.Kind, text string) {
	f.t.Helper()
	if _, err := f.Do(engine.Update, path, body); err == nil || engine.KindOf(err) != kind || !strings.Contains(err.Error(), text) {
		f.t.Errorf("%s %v: %v, want an error of kind %d with %q", path, body, err, kind, text)
	}
}

func daily(username string) object { return object{"username": username, "rotation_period": "24h"} }

func byDN(dn string) object { return object{"username": "any", "dn": dn, "rotation_period": "24h"} }

// valid returns the role's password, and checks that the directory accepts it.
func (f *fixture) valid(name, dn string) string {
	f.t.Helper()
	password := fmt.Sprint(f.must(engine.Read, "static-cred/"+name, nil)["password"])
	f.accepts(dn, password)
	return password
}

func (f *fixture) accepts(dn, password string) {
	f.t.Helper()
	if err := f.dir.Login(dn, password); err != nil {
		f.t.Errorf("the directory refuses the password %q of %s: %v", password, dn, err)
	}
}

// role returns the stored role, or nil.
func (f *fixture) role(name string) (r *role) {
	f.t.Helper()
	f.check(editRole(f.t.Context(), f.Committer(), name, func(_ *engine.Request, stored *role) error { r = stored; return nil }))
	return r
}

func (f *fixture) config() *config {
	f.t.Helper()
	c, err := currentConfig(f.t.Context(), f.Committer())
	f.check(err)
	return c
}

func (f *fixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// work runs what is due.
func (f *fixture) work() {
	f.t.Helper()
	_, err := f.Work(time.Now())
	f.check(err)
}

// workEarly runs the queue items of these roles, and of a pending root rotation, without waiting for their time.
func (f *fixture) workEarly(names ...string) {
	f.t.Helper()
	past := time.Now().Add(-time.Hour)
	for _, name := range names {
		f.check(editRole(f.t.Context(), f.Committer(), name, func(req *engine.Request, r *role) error { return r.save(req, past.Unix()) }))
	}
	f.check(editConfig(f.t.Context(), f.Committer(), func(req *engine.Request, c *config) {
		if c.Root.Pending != "" {
			c.queueRoot(req, past)
		}
	}))
	f.work()
}

// An interceptor handles one request. forward sends it to the directory. Returning nil breaks the connection.
type interceptor func(request *ber.Packet, forward func() []*ber.Packet) []*ber.Packet

// proxy relays LDAP messages to a directory.
type proxy struct {
	url         string
	interceptor atomic.Pointer[interceptor]
	failedBinds atomic.Int64
}

func (p *proxy) intercept(i interceptor) { p.interceptor.Store(&i) }

func (p *proxy) restore() {
	p.intercept(func(_ *ber.Packet, forward func() []*ber.Packet) []*ber.Packet { return forward() })
}

// onChange intercepts only the Password Modify operation.
func (p *proxy) onChange(i interceptor) {
	p.intercept(func(request *ber.Packet, forward func() []*ber.Packet) []*ber.Packet {
		if request.Children[1].Tag == ldap.ApplicationExtendedRequest {
			return i(request, forward)
		}
		return forward()
	})
}

func loseResponse(_ *ber.Packet, forward func() []*ber.Packet) []*ber.Packet {
	forward()
	return nil
}

func loseRequest(*ber.Packet, func() []*ber.Packet) []*ber.Packet { return nil }

// respond returns an interceptor that responds in the directory's place.
func respond(code int, diagnostic string) interceptor {
	return func(request *ber.Packet, _ func() []*ber.Packet) []*ber.Packet {
		result := ber.Encode(ber.ClassApplication, ber.TypeConstructed, request.Children[1].Tag+1, nil, "")
		result.AppendChild(ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""))
		for _, text := range []string{"", diagnostic} {
			result.AppendChild(ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, text, ""))
		}
		message := ber.NewSequence("")
		message.AppendChild(request.Children[0])
		message.AppendChild(result)
		return []*ber.Packet{message}
	}
}

func startProxy(t *testing.T, dir *ldaptest.Directory) *proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{url: "ldap://" + listener.Addr().String()}
	p.restore()
	var running sync.WaitGroup
	t.Cleanup(func() { listener.Close(); running.Wait() })
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { p.serve(client, strings.TrimPrefix(dir.URL, "ldap://")) })
		}
	})
	return p
}

func (p *proxy) serve(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	for {
		request, err := ber.ReadPacket(client)
		if err != nil {
			return
		}
		responses := (*p.interceptor.Load())(request, func() []*ber.Packet { return p.exchange(server, request) })
		if responses == nil {
			return
		}
		for _, response := range responses {
			client.Write(response.Bytes())
		}
	}
}

func (p *proxy) exchange(server net.Conn, request *ber.Packet) (responses []*ber.Packet) {
	server.Write(request.Bytes())
	for {
		response, err := ber.ReadPacket(server)
		if err != nil {
			return nil
		}
		responses = append(responses, response)
		tag := response.Children[1].Tag
		if tag == ldap.ApplicationBindResponse && ldap.GetLDAPError(response) != nil {
			p.failedBinds.Add(1)
		}
		if tag != ldap.ApplicationSearchResultEntry {
			return responses
		}
	}
}
