package template

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	texttemplate "text/template"

	//lint:ignore SA1019 bcrypt is built on it, and package bcrypt does not take a salt
	"golang.org/x/crypto/blowfish"
)

const (
	bcryptCost      = 10 // as in Sprig. Templates cannot raise it, so one call cannot run far past the deadline
	bcryptSaltBytes = 16
	bcryptMaxBytes  = 72 // of a password; bcrypt would ignore the rest
)

// hasher implements bcrypt and htpasswd. A random salt would change the Secret at every sync, so salts are derived from Set.SaltKey. The
// salt must not depend on the password, or it would let an attacker test guesses without bcrypt's cost.
type hasher struct {
	saltKey func() []byte
	key     string         // the Secret key being rendered
	calls   map[string]int // per key and user, so that adding a user leaves the others' hashes unchanged
}

func (h *hasher) functions() texttemplate.FuncMap {
	return texttemplate.FuncMap{
		"bcrypt":   func(password any) (string, error) { return h.hash("", textOf(password)) },
		"htpasswd": func(user, password any) (string, error) { return h.htpasswd(textOf(user), textOf(password)) },
	}
}

func (h *hasher) htpasswd(user, password string) (string, error) {
	if user == "" || strings.ContainsAny(user, ":\r\n\x00") {
		return "", errors.New("the user name is empty, or contains a colon, a line break or a NUL byte: " +
			"correct the name in the source secret")
	}

	hash, err := h.hash(user, password)
	if err != nil {
		return "", err
	}
	return user + ":" + hash, nil
}

func (h *hasher) hash(user, password string) (string, error) {
	switch {
	case password == "": // get returns this for a missing key, and its hash would let anybody log in
		return "", errors.New("the password is empty: check that the source has the key that the template reads")
	case len(password) > bcryptMaxBytes || strings.Contains(password, "\x00"):
		return "", fmt.Errorf("the password is longer than %d bytes or contains a NUL byte, so bcrypt cannot hash it: "+
			"choose another password", bcryptMaxBytes)
	case h.saltKey == nil:
		return "", errors.New("password hashes are not available in this template")
	}

	label := fmt.Sprintf("%q %q", h.key, user)
	h.calls[label]++
	mac := hmac.New(sha256.New, h.saltKey())
	_, _ = fmt.Fprintf(mac, "%s %d", label, h.calls[label])
	return bcryptWithSalt(password, mac.Sum(nil)[:bcryptSaltBytes])
}

// bcryptWithSalt returns a $2a$ hash, as defined by Provos and Mazières.
func bcryptWithSalt(password string, salt []byte) (string, error) {
	key := append([]byte(password), 0)
	state, err := blowfish.NewSaltedCipher(key, salt)
	if err != nil {
		return "", err
	}
	for range 1 << bcryptCost {
		blowfish.ExpandKey(key, state)
		blowfish.ExpandKey(salt, state)
	}

	sum := []byte("OrpheanBeholderScryDoubt")
	for at := 0; at < len(sum); at += blowfish.BlockSize {
		for range 64 {
			state.Encrypt(sum[at:], sum[at:])
		}
	}

	encoding := base64.NewEncoding("./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789").WithPadding(base64.NoPadding)
	digest := sum[:len(sum)-1] // bcrypt encodes only 23 of the 24 bytes
	return fmt.Sprintf("$2a$%02d$%s%s", bcryptCost, encoding.EncodeToString(salt), encoding.EncodeToString(digest)), nil
}
