//go:build integration

package lifecycle

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
)

const shareCount, threshold = 3, 2

// keys is what the owner keeps outside the cluster. Its slices are replaced, never changed, so a copy stays valid.
type keys struct {
	shares    []string // unseal keys or recovery keys; nil if nobody has any
	seals     []seal
	multiseal bool
	oldSeal   *seal // the disabled auto seal, during a migration to shamir
}

type seal struct {
	kind, name           string
	keyID, previousKeyID int    // of a static seal
	keyFile              string // has the current key; if empty, the configuration has it
	disabled             bool
}

func (k keys) has(kind string) bool {
	return slices.ContainsFunc(k.seals, func(s seal) bool { return s.kind == kind })
}

// manualShares are what the owner must enter after a restart.
func (k keys) manualShares() []string {
	if k.has("static") {
		return nil
	}
	return k.shares
}

func staticKey(id int) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, id))) }

func (k keys) blocks() (text string) {
	if k.oldSeal != nil {
		return keys{seals: []seal{*k.oldSeal}}.blocks()
	}

	if k.multiseal {
		text = "enable_multiseal = true\n"
	} else if !k.has("static") {
		return ""
	}
	keySettings := func(which string, id int, key string) string {
		return fmt.Sprintf("  %s_key_id = \"%d\"\n  %[1]s_key = %[3]q\n", which, id, key)
	}
	for _, s := range k.seals {
		text += fmt.Sprintf("seal %q {\n", s.kind)
		if s.name != s.kind {
			text += fmt.Sprintf("  name = %q\n", s.name)
		}
		if s.keyFile != "" {
			text += keySettings("current", s.keyID, "file://"+s.keyFile)
		} else if s.kind == "static" {
			text += keySettings("current", s.keyID, staticKey(s.keyID))
		}
		if s.previousKeyID != 0 {
			text += keySettings("previous", s.previousKeyID, staticKey(s.previousKeyID))
		}
		if s.disabled {
			text += "  disabled = \"true\"\n"
		}
		text += "}\n"
	}
	return text
}

func (k *keys) replaceSeal(i int, with ...seal) {
	k.seals = slices.Concat(k.seals[:i], with, k.seals[i+1:])
}

// ceremony is the response of each step of a rekey, a seal change or a root token generation.
type ceremony struct {
	Nonce             string
	Complete          bool
	Keys              []string `json:"keys_base64"`
	VerificationNonce string   `json:"verification_nonce"`
	OTP               string
	EncodedToken      string `json:"encoded_token"`
}

// submitShares enters shares until the operation is complete.
func submitShares(o *owner, path, nonce string, shares []string) (c ceremony, err error) {
	for _, share := range shares {
		if err := o.call("PUT", path, object{"key": share, "nonce": nonce}, &c); err != nil || c.Complete {
			return c, err
		}
	}
	return c, fmt.Errorf("%s is incomplete after all of the owner's keys", path)
}

// replaceShares rekeys with verification. If the last response is lost, either the old or the new keys are valid, so it tries both.
func replaceShares(o *owner) {
	path := "sys/rekey/"
	if o.keys.has("static") {
		path = "sys/rekey-recovery-key/"
	}
	candidates := [][]string{o.keys.shares}
	o.site.await("invariant 1: the owner's keys must approve a rekey", func() error {
		var errs []error
		for _, shares := range candidates {
			c, err := startRekey(o, path, shares)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			if _, err = submitShares(o, path+"verify", c.VerificationNonce, c.Keys); err == nil {
				o.keys.shares = c.Keys
			} else if mayHaveApplied(err) {
				candidates = append(candidates, c.Keys)
			}
			return err
		}
		return errors.Join(errs...)
	})
}

// startRekey returns new keys that await verification. Without shares, it creates the first recovery keys.
func startRekey(o *owner, path string, shares []string) (c ceremony, err error) {
	route := "init"
	if shares == nil {
		route = "first"
	}
	start := object{"secret_shares": shareCount, "secret_threshold": threshold, "require_verification": true}
	if err := errors.Join(o.call("DELETE", path+"init", nil, nil), o.call("PUT", path+route, start, &c)); err != nil || shares == nil {
		return c, err
	}
	return submitShares(o, path+"update", c.Nonce, shares)
}

// sealsPending reports whether the configured seals await approval.
func sealsPending(o *owner) bool {
	var st struct{ Pending bool }
	o.retry("GET", "sys/seals/status", nil, &st)
	return st.Pending
}

func approveSeals(o *owner) {
	lost := false
	o.site.await("invariant 1: the owner's keys must approve the seal change", func() error {
		if lost && !sealsPending(o) {
			return nil
		}
		var c ceremony
		err := errors.Join(o.call("DELETE", "sys/seals/apply", nil, nil), o.call("PUT", "sys/seals/apply", nil, &c))
		if err != nil && o.keys.shares == nil && strings.Contains(err.Error(), "-first") {
			o.refused("seal change without key holders", err)
			replaceShares(o)
		}
		if err != nil {
			return err
		}
		if c.Nonce == "" {
			return errors.New("there is no change to approve, so the active node has not reloaded its seals yet")
		}

		_, err = submitShares(o, "sys/seals/update", c.Nonce, o.keys.shares)
		lost = lost || mayHaveApplied(err)
		return err
	})
}

// changeSeals follows "Add or remove a seal" in docs/operations/auto-unseal.md.
func changeSeals(o *owner) {
	reloadSeals(o)
	approveSeals(o)
}

func reloadSeals(o *owner) {
	o.keys.multiseal = true
	o.configure()
	for _, m := range o.nodes {
		o.site.must(m.process.Signal(syscall.SIGHUP))
	}
}

func rekey(o *owner, c *choice) {
	replaceShares(o)
	backUpNewKeys(o, c)
}

// generateRoot follows docs/operations/keys.md, uses the token, and revokes it.
func generateRoot(o *owner, _ *choice) {
	const path = "sys/generate-root/"
	var first, last ceremony
	o.site.await("invariant 1: the owner's keys must generate a root token", func() (err error) {
		if err := o.call("DELETE", path+"attempt", nil, nil); err != nil {
			return err
		}
		if err := o.call("PUT", path+"attempt", nil, &first); err != nil {
			return err
		}
		last, err = submitShares(o, path+"update", first.Nonce, o.keys.shares)
		return err
	})

	var decoded struct{ Data struct{ Token string } }
	o.retry("PUT", "sys/decode-token", object{"encoded_token": last.EncodedToken, "otp": first.OTP}, &decoded)
	root := decoded.Data.Token

	for _, m := range o.nodes {
		o.site.await("use the root token", func() error { return m.call(root, "GET", "secret/canary", nil, nil) })
	}
	o.retry("PUT", "auth/token/revoke", object{"token": root}, nil)
}

func addSeal(o *owner, c *choice) {
	id := o.next()
	s := seal{kind: "static", name: fmt.Sprint("static-", id), keyID: id}
	if !o.keys.has("shamir") && c.of(2) == 0 {
		s = seal{kind: "shamir", name: "shamir"}
	}
	o.logf("    %s", s.name)
	o.keys.seals = append(slices.Clone(o.keys.seals), s)
	changeSeals(o)
	backUpNewKeys(o, c)
}

func removeSeal(o *owner, c *choice) {
	i := c.of(len(o.keys.seals))
	s := o.keys.seals[i]
	o.logf("    %s", s.name)
	s.disabled = true
	o.keys.replaceSeal(i, s)
	changeSeals(o)
	o.keys.replaceSeal(i)
	backUpNewKeys(o, c)
}

// rotateSealKey follows "Static key" in docs/operations/auto-unseal.md.
func rotateSealKey(o *owner, c *choice) {
	rewraps := func() (n int) {
		for _, m := range o.nodes {
			log, err := os.ReadFile(m.log())
			o.site.must(err)
			n += strings.Count(string(log), "rewrapped the unseal key with the seal's newest key")
		}
		return n
	}
	i, before := c.of(len(o.keys.seals)), rewraps()
	for o.keys.seals[i].kind != "static" {
		i = (i + 1) % len(o.keys.seals)
	}
	s := o.keys.seals[i]
	o.logf("    %s", s.name)
	s.previousKeyID, s.keyID = s.keyID, o.next()
	o.keys.replaceSeal(i, s)
	o.restart(o.nodes...)
	if sealsPending(o) {
		approveSeals(o)
	} else {
		o.site.await("rotate the seal's key", func() error {
			if rewraps() == before {
				return errors.New("no node has logged that it rewrapped the unseal key")
			}
			return nil
		})
	}
	s.previousKeyID = 0
	o.keys.replaceSeal(i, s)
	backUpNewKeys(o, c)
}
