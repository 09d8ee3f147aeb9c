package ldap

import (
	"bytes"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

type object = map[string]any

type fixture struct {
	*enginetest.Mounted
	t      *testing.T
	dir    *ldaptest.Directory
	log    *bytes.Buffer
	remote string
}

// mount mounts the method without a directory.
func mount(t *testing.T) *fixture {
	f := &fixture{t: t, log: &bytes.Buffer{}, remote: "192.0.2.1:1"}
	f.Mounted = enginetest.New(t, storage.NewMem(), "auth/ldap/", func(env engine.Env) (engine.Engine, error) {
		env.Logger = hclog.New(&hclog.LoggerOptions{Output: f.log, Level: hclog.Trace})
		return Factory(env)
	}, nil)
	f.Before = func(r *engine.Request) { r.Remote = netip.MustParseAddrPort(f.remote) }
	return f
}

func (f *fixture) must(op engine.Operation, path string, body any) object {
	f.t.Helper()
	resp, err := f.Do(op, path, body)
	if err != nil {
		f.t.Fatalf("%s %s: %v (%v)", op, path, err, errors.Unwrap(err))
	}
	if resp == nil {
		return nil
	}
	for _, w := range resp.Warnings {
		f.t.Errorf("%s %s: %s", op, path, w)
	}
	data, _ := resp.Data.(object)
	return data
}

func (f *fixture) login(name, password string) (*engine.Grant, error) {
	f.t.Helper()
	resp, err := f.Do(engine.Update, "login/"+name, object{"password": password})
	if err != nil {
		return nil, err
	}
	return resp.Grant, nil
}

// relay counts what goes to a directory, and sends nothing on if that is "".
func relay(t *testing.T, to string) (url string, requests func() int) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	sent := make(chan int, 1000)
	go func() {
		for {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			t.Cleanup(func() { client.Close() })
			if to == "" {
				sent <- 1
				continue
			}
			server, err := net.Dial("tcp", strings.TrimPrefix(to, "ldap://"))
			if err != nil {
				client.Close()
				continue
			}
			go func() {
				defer server.Close()
				buffer := make([]byte, 64<<10)
				for {
					n, err := client.Read(buffer)
					if err != nil {
						return
					}
					sent <- 1 // a question at a time
					if _, err := server.Write(buffer[:n]); err != nil {
						return
					}
				}
			}()
			go func() {
				defer client.Close()
				buffer := make([]byte, 64<<10)
				for {
					n, err := server.Read(buffer)
					if err != nil {
						return
					}
					if _, err := client.Write(buffer[:n]); err != nil {
						return
					}
				}
			}()
		}
	}()
	return "ldap://" + ln.Addr().String(), func() (n int) {
		for {
			select {
			case <-sent:
				n++
			default:
				return n
			}
		}
	}
}
