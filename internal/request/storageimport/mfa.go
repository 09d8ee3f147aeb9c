package storageimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
)

// mfaImporter imports login MFA. Enforcements are always imported, even if their methods are not. This is safe, because an
// enforcement whose methods are missing rejects the logins that it applies to.
type mfaImporter struct {
	*importRun
	writer *batchWriter
}

// importConfig imports the methods and enforcements stored in ns. A record with another namespace's ID goes to that namespace.
func (r mfaImporter) importConfig(ctx context.Context, ns *oldNamespace) error {
	err := r.eachRecord(ns.prefix+"sys/login-mfa/method/", func(_ string, value []byte) error {
		return r.importMethod(ctx, ns, value)
	})
	if err != nil {
		return err
	}

	return r.eachRecord(ns.prefix+"sys/login-mfa/enforcement/", func(_ string, value []byte) error {
		return r.importEnforcement(ctx, ns, value)
	})
}

// owner returns the imported namespace with the given old ID, or nil. If id is empty, it returns ns.
func (r mfaImporter) owner(ns *oldNamespace, id string) *oldNamespace {
	if id == "" {
		return ns
	}
	return r.byID[id]
}

func (r mfaImporter) importMethod(ctx context.Context, ns *oldNamespace, value []byte) error {
	var kind, namespaceID string
	m := mfa.Method{TOTP: new(mfa.TOTPConfig)}
	err := mountimport.EachField(value, func(f mountimport.Field) (err error) {
		switch f.ID {
		case 1:
			kind = string(f.Bytes)
		case 2:
			m.Name = string(f.Bytes)
		case 3:
			m.ID = string(f.Bytes)
		case 6:
			m.TOTP, err = readTOTP(f.Bytes, true)
		case 10:
			namespaceID = string(f.Bytes)
		}
		return err
	})
	if err != nil {
		return err
	}

	ns = r.owner(ns, namespaceID)
	if ns == nil {
		return nil
	}
	apiPath := ns.path + "identity/mfa/method/" + kind + "/" + m.ID
	if kind != mfa.TOTP {
		r.report.AddLoss(apiPath, fmt.Sprintf("not imported: this server does not support %q MFA. Use TOTP or passkeys", kind))
		return nil
	}

	m.Namespace = ns.id
	m.TOTP.Name = m.Name
	err = r.writer.runInBatch(ctx, func(tx *storage.Tx) error {
		if err := m.TOTP.CheckSupported(); err != nil {
			return err
		}
		r.mfaMethods[m.ID] = m
		return m.Put(tx)
	})
	return r.countOrReport("MFA methods", apiPath, err)
}

// readTOTP parses the TOTP settings of a method or of an entity's secret. Both messages have the same first six fields.
func readTOTP(b []byte, isMethod bool) (*mfa.TOTPConfig, error) {
	m := &mfa.TOTPConfig{Algorithm: "SHA1"}
	err := mountimport.EachField(b, func(f mountimport.Field) error {
		n := int64(f.Number)
		switch {
		case f.ID == 1:
			m.Issuer = string(f.Bytes)
		case f.ID == 2:
			m.Period = n
		case f.ID == 3:
			m.Algorithm = map[int64]string{0: "SHA1", 1: "SHA256", 2: "SHA512"}[n]
		case f.ID == 4:
			m.Digits = n
		case f.ID == 5:
			m.Skew = n
		case f.ID == 6:
			m.KeySize = n
		case f.ID == 7 && isMethod:
			m.QRSize = n
		case f.ID == 8 && isMethod:
			m.MaxAttempts = n
		}
		return nil
	})

	m.MaxAttempts = cmp.Or(m.MaxAttempts, 5)
	return m, err
}

func (r mfaImporter) importEnforcement(ctx context.Context, ns *oldNamespace, value []byte) error {
	e, namespaceID, err := readEnforcement(value)
	if err != nil {
		return err
	}
	ns = r.owner(ns, namespaceID)
	if ns == nil {
		return nil
	}

	apiPath := ns.path + "identity/mfa/login-enforcement/" + e.Name
	if slices.ContainsFunc(e.Methods, func(id string) bool { return r.mfaMethods[id].TOTP == nil }) {
		r.report.Alert(apiPath, "one of the enforcement's MFA methods is not imported, "+
			"so logins that depend on that method are refused. Add a TOTP or passkey method to the enforcement")
	}
	r.report.Counts["MFA enforcements"]++

	return r.writer.runInBatch(ctx, func(tx *storage.Tx) error {
		guard := mfa.NewGuard()
		existing, err := guard.Enforcements(ctx, tx, ns.id)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(existing, func(other mfa.Enforcement) bool { return other.Name == e.Name }) {
			return engine.Invalidf("nothing was imported: %s already exists; delete it, or import into a new cluster", apiPath)
		}
		return guard.SetEnforcement(ctx, tx, ns.id, e.Name, e)
	})
}

// readEnforcement parses an enforcement. It rejects unknown fields, because ignoring one could exempt logins that the enforcement
// should cover.
func readEnforcement(b []byte) (e *mfa.Enforcement, namespaceID string, err error) {
	e = new(mfa.Enforcement)
	stringFields := map[int]*string{1: &e.Name, 2: &namespaceID, 8: &e.ID}
	listFields := map[int]*[]string{3: &e.Methods, 4: &e.Accessors, 5: &e.Types, 6: &e.Groups, 7: &e.Entities}

	err = mountimport.EachField(b, func(f mountimport.Field) error {
		switch text, list := stringFields[f.ID], listFields[f.ID]; {
		case text != nil:
			*text = string(f.Bytes)
		case list != nil:
			*list = append(*list, string(f.Bytes))
		default:
			return engine.Invalidf("nothing was imported: the MFA login enforcement %q has a setting that this server does not support; "+
				"on the old server, create the enforcement again without that setting", e.Name)
		}
		return nil
	})
	if err != nil {
		return nil, "", err
	}

	if e.Name == "" || e.ID == "" {
		return nil, "", mountimport.Malformed("an MFA login enforcement")
	}
	return e, namespaceID, nil
}

// importSecrets imports an entity's TOTP secrets. The old server's storage may still hold the TOTP keys of destroyed secrets,
// so only the secrets in e.secrets are imported.
func (r mfaImporter) importSecrets(ctx context.Context, ns *oldNamespace, e *oldEntity) error {
	for methodID, settings := range e.secrets {
		m, ok := r.mfaMethods[methodID]
		if !ok {
			continue // the method was deleted, or is already reported as not imported
		}

		var stored struct{ Key string }
		for _, n := range r.namespaces { // the key is stored in the entity's namespace or in an ancestor
			if stored.Key == "" && strings.HasPrefix(ns.path, n.path) {
				if _, err := r.readJSON(n.prefix+"sys/mfa/totpkeys/"+methodID+"/"+e.ID, &stored); err != nil {
					return err
				}
			}
		}

		err := r.writer.runInBatch(ctx, func(tx *storage.Tx) error { return mfa.ImportSecret(tx, m, e.ID, stored.Key, settings) })
		if engine.KindOf(err) == engine.Invalid {
			err = engine.Invalidf("%v, so logins that need a code are refused. "+
				"Generate a new secret with identity/mfa/method/totp/admin-generate", err)
		}
		if err := r.countOrReport("MFA secrets", ns.path+"identity/entity/id/"+e.ID, err); err != nil {
			return err
		}
	}
	return nil
}

// readSecret parses one entry of an entity's map of MFA secrets.
func readSecret(entry []byte) (method string, settings *mfa.TOTPConfig, err error) {
	id, secret, err := readPair(entry)
	if err != nil {
		return "", nil, err
	}
	_, totp, err := readPair(secret)
	if err != nil {
		return "", nil, err
	}
	settings, err = readTOTP(totp, false)
	return string(id), settings, err
}
