package cloudtest

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// problems has the error that a seal must report for each fault.
func problems() map[Fault]error {
	return map[Fault]error{
		Unreachable: seal.ErrUnreachable, Overloaded: seal.ErrUnreachable, Slow: seal.ErrTimeout, Refuses: seal.ErrRefused,
		Garbage: seal.ErrBadResponse, Empty: seal.ErrBadResponse, Huge: seal.ErrBadResponse, Redirect: seal.ErrBadResponse, Corrupt: seal.ErrBadResponse,
		Deleted: seal.ErrNoKey, Disabled: seal.ErrNoKey,
	}
}

// Wrap wraps a random key, and checks that it unwraps.
func Wrap(t *testing.T, s seal.Auto) (wrapped []byte) {
	t.Helper()
	key := secret.NewKey()
	wrapped, err := s.Wrap(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := s.Unwrap(t.Context(), wrapped); err != nil || !bytes.Equal(got, key) {
		t.Fatalf("unwrap: %v", err)
	}
	return wrapped
}

// Expect checks that err is of the wanted kind and no other, contains text, and holds no credential.
func Expect(t *testing.T, what any, err, want error, text string) {
	t.Helper()
	if !errors.Is(err, want) || seal.Problem(err) != seal.Problem(want) || want != secret.ErrOpen && errors.Is(err, secret.ErrOpen) || !strings.Contains(err.Error(), text) {
		t.Errorf("%v: got %v; want %q with %q", what, err, want, text)
		return
	}
	for _, credential := range []string{"access-token-", PodToken, ClientSecret, "PRIVATE KEY"} {
		if strings.Contains(err.Error(), credential) {
			t.Errorf("%v: the error contains a credential: %v", what, err)
		}
	}
	t.Logf("%v: %v", what, err)
}

// TestFaults checks that s names each fault of its key service and identity provider, and recovers from it.
func TestFaults(t *testing.T, c *Cloud, s seal.Auto) {
	wrapped := Wrap(t, s)
	check := func(what string, fault Fault, want error) {
		t.Helper()
		ctx := t.Context()
		if fault == Slow {
			var cancel func()
			ctx, cancel = context.WithTimeout(ctx, 200*time.Millisecond)
			defer cancel()
		}
		_, err := s.Unwrap(ctx, wrapped)
		Expect(t, what+", unwrap", err, want, s.Type())
		_, err = s.Wrap(ctx, secret.NewKey())
		Expect(t, what+", wrap", err, want, s.Type())
		if stale, _ := s.Stale(ctx, wrapped); stale {
			t.Errorf("%s: stale", what)
		}
	}
	for fault, want := range problems() {
		c.Fail(fault)
		check(string(fault), fault, want)
		c.Fail(None)
		if fault != Corrupt && want != seal.ErrNoKey {
			c.FailLogin(fault)
			check("login: "+string(fault), fault, want)
			c.FailLogin(None)
		}
		if _, err := s.Unwrap(t.Context(), wrapped); err != nil {
			t.Fatalf("after %s: %v", fault, err)
		}
	}
}

// TestRotation checks s, whose key is "unseal", with a new version of that key.
func TestRotation(t *testing.T, c *Cloud, s seal.Auto) {
	old := Wrap(t, s)
	c.Rotate("unseal")
	if _, err := s.Unwrap(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	renewed := Wrap(t, s)
	for wrapped, want := range map[string]bool{string(old): true, string(renewed): false} {
		if stale, err := s.Stale(t.Context(), []byte(wrapped)); err != nil || stale != want {
			t.Errorf("stale: %v, %v; want %v", stale, err, want)
		}
	}
	c.Disable("unseal", 1)
	_, err := s.Unwrap(t.Context(), old)
	Expect(t, "old version disabled", err, seal.ErrNoKey, "Enable that")
	if _, err := s.Unwrap(t.Context(), renewed); err != nil {
		t.Error(err)
	}
}
