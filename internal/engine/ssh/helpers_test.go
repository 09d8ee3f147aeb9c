package ssh

import (
	"encoding/json"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
)

// body holds the parameters of a request.
type body = map[string]any

// mounted is an ssh engine with its own store. Requests come from a caller named ada.
type mounted struct {
	*enginetest.Mounted
	*testing.T
}

func mount(t *testing.T) mounted {
	m := enginetest.New(t, storage.NewMem(), "ssh/", Factory, nil)
	m.Before = func(req *engine.Request) {
		req.Caller = engine.Caller{DisplayName: "userpass-ada", Fill: func(text string) (string, bool) {
			return strings.NewReplacer("{{identity.entity.name}}", "ada", "{{identity.entity.metadata.team}}", "web,root").Replace(text), !strings.Contains(text, "nobody")
		}}
	}
	return mounted{m, t}
}

// mountWithCA returns a mount with an Ed25519 CA.
func mountWithCA(t *testing.T) mounted {
	m := mount(t)
	m.write("config/ca", body{"key_type": "ed25519"})
	return m
}

// write sends a write that must succeed, and returns the response data.
func (m mounted) write(path string, in body) body {
	m.Helper()
	resp, err := m.Do(engine.Update, path, in)
	return m.data(path, resp, err)
}

func (m mounted) read(path string) body {
	m.Helper()
	resp, err := m.Do(engine.Read, path, nil)
	return m.data(path, resp, err)
}

func (m mounted) data(path string, resp *engine.Response, err error) (out body) {
	m.Helper()
	if err != nil {
		m.Fatalf("%s: %v", path, err)
	}
	if resp == nil {
		return nil
	}
	if err := json.Unmarshal([]byte(enginetest.JSON(m.T, resp)), &out); err != nil {
		m.Fatal(err)
	}
	return out
}

// wantInvalid checks that a write fails as invalid, with an error that contains want.
func (m mounted) wantInvalid(path string, in body, want string) {
	m.Helper()
	_, err := m.Do(engine.Update, path, in)
	if err == nil || !strings.Contains(err.Error(), want) || engine.KindOf(err) != engine.Invalid {
		m.Errorf("%s %v: %v (kind %d), want an error that says %q", path, in, err, engine.KindOf(err), want)
	}
}

// certificate parses the certificate in a response.
func (m mounted) certificate(data body) *ssh.Certificate {
	m.Helper()
	text, _ := data["signed_key"].(string)
	public, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text))
	if err != nil {
		m.Fatalf("%v: %v", data, err)
	}
	return public.(*ssh.Certificate)
}

// These are an Ed25519 key and a 2048-bit RSA key.
const (
	edKey  = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIJW43BhnohYK4/E0SaKATk8ecEFwGJwfJoZU14CRu1O someone@example.com"
	rsaKey = "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQDG3HYObzHk74bL9dJR+HMRzYpu4H8SXyCLH8HOcGD6MoQIiyJvQmuiC4EgbpczI10Xt2cVgOowkBw4vzkNnqtto0Brrkd5NaVKBlGZF5sBr81amX52hmXzE32IuVuo4FjYAIsVF64/NGVD0YhZuA5EcS68cNwSV/NmVJski0ufKqM9GrQuw0oQ2TcO/npOBeCtz03CntWUfc5nJBZ3fNzLehyFqKGf+Rm/XrkAwcG1t0Uwd3j+tDGZ2rDeFBCGC4UAA7vVBMACj7jZ/rrN1XfZIiVV47jJnwk20bp7einpSPtVpm1WPHaP1ZC3+rN2kE5oDa7QmqwQcNrs4X8nVK6f"
)
