package mfa

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	TOTP     = "totp"
	WebAuthn = "webauthn"
)

// Method is a stored TOTP or passkey method, with its ID and namespace.
type Method struct {
	ID, Namespace string
	Name          string // logins may use the name instead of the ID
	SelfEnrol     bool   // users may enrol while they log in

	// Exactly one of the following fields is set.
	TOTP     *TOTPConfig
	Passkeys *PasskeyConfig
}

func checkName(name string) error {
	if len(name) > 128 || strings.ContainsAny(name, ":, ") {
		return engine.Invalidf("method_name must be at most 128 bytes, and must not contain ':', ',' or spaces")
	}
	return nil
}

func (m *Method) Type() string {
	if m.Passkeys != nil {
		return WebAuthn
	}
	return TOTP
}

// LoadMethod returns the method with the given ID in namespace ns, or nil if it does not exist.
func LoadMethod(ctx context.Context, tx *storage.Tx, ns, id string) (*Method, error) {
	totpConfig := new(TOTPConfig)
	if found, err := storage.GetJSON(ctx, namespaceView(tx, ns), totpMethodPrefix+id, totpConfig); err != nil || found {
		return &Method{ID: id, Namespace: ns, Name: totpConfig.Name, SelfEnrol: totpConfig.SelfEnrol, TOTP: totpConfig}, err
	}

	passkeyConfig := new(PasskeyConfig)
	if found, err := storage.GetJSON(ctx, namespaceView(tx, ns), passkeyMethodPrefix+id, passkeyConfig); err != nil || found {
		return &Method{ID: id, Namespace: ns, Name: passkeyConfig.Name, SelfEnrol: passkeyConfig.SelfEnrol, Passkeys: passkeyConfig}, err
	}

	return nil, nil
}

// FindMethod looks up a method by ID in each of the namespaces. It returns nil if the method is not found.
func FindMethod(ctx context.Context, tx *storage.Tx, namespaces []string, id string) (*Method, error) {
	for _, ns := range namespaces {
		m, err := LoadMethod(ctx, tx, ns, id)
		if err != nil {
			return m, err
		}
		if m != nil {
			return m, nil
		}
	}
	return nil, nil
}

func Methods(ctx context.Context, tx *storage.Tx, namespaces ...string) ([]Method, error) {
	var all []Method
	for _, ns := range namespaces {
		for _, prefix := range []string{totpMethodPrefix, passkeyMethodPrefix} {
			ids, err := namespaceView(tx, ns).List(ctx, prefix, "", 0)
			if err != nil {
				return nil, err
			}

			for _, id := range ids {
				m, err := LoadMethod(ctx, tx, ns, id)
				if err != nil {
					return nil, err
				}
				if m != nil {
					all = append(all, *m)
				}
			}
		}
	}
	return all, nil
}

func (m *Method) Put(tx *storage.Tx) error {
	if m.Passkeys != nil {
		return storage.PutJSON(namespaceView(tx, m.Namespace), passkeyMethodPrefix+m.ID, m.Passkeys)
	}
	return storage.PutJSON(namespaceView(tx, m.Namespace), totpMethodPrefix+m.ID, m.TOTP)
}

// DeleteMethod deletes a method. Users may have many secrets for it, so a background task deletes those, starting immediately. req must
// be a request to the identity/ mount.
func DeleteMethod(req *engine.Request, id string) {
	req.Storage.Delete(totpMethodPrefix + id)
	req.Storage.Delete(passkeyMethodPrefix + id)
	req.Due.Add(time.Now().Unix(), factorPrefix+id+"/")
}

func UsedBy(all []Enforcement, method string) []string {
	var names []string
	for _, e := range all {
		if slices.Contains(e.Methods, method) {
			names = append(names, e.Name)
		}
	}
	return names
}
