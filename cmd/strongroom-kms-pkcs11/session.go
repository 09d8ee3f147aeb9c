//go:build cgo

package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/miekg/pkcs11"
	"google.golang.org/grpc/status"

	"github.com/strongroom/strongroom/internal/storage/seal/hsmconfig"
)

// libraries are the loaded PKCS#11 libraries. Their state is process-wide, so calls are serialized.
type libraries struct {
	mu     sync.Mutex
	loaded map[string]*pkcs11.Ctx
}

func (l *libraries) load(path string) (*pkcs11.Ctx, error) {
	if lib := l.loaded[path]; lib != nil {
		return lib, nil
	}

	lib := pkcs11.New(path)
	if lib == nil {
		if _, err := os.Stat(path); err != nil {
			return nil, status.Errorf(codeUnreachable, "%v: install the token's PKCS#11 library, or correct the lib setting", err)
		}
		return nil, status.Errorf(codeUnreachable, "%s cannot be loaded as a PKCS#11 library: "+
			"check its architecture, and use ldd to check that its dependencies are installed", path)
	}

	if l.loaded == nil {
		l.loaded = map[string]*pkcs11.Ctx{}
	}
	l.loaded[path] = lib
	return lib, nil
}

// session is a logged-in session with the configured token.
type session struct {
	lib    *pkcs11.Ctx
	handle pkcs11.SessionHandle
	config hsmconfig.Config
}

// withSession logs in and calls use. It initializes the library each time, or many libraries would miss a reinserted token.
func (w *wrapper) withSession(use func(*session) error) error {
	w.libraries.mu.Lock()
	defer w.libraries.mu.Unlock()
	if w.wrongPIN != nil {
		return w.wrongPIN
	}

	runtime.LockOSThread() // some libraries keep session state in thread-local storage
	defer runtime.UnlockOSThread()

	lib, err := w.libraries.load(w.config.Library)
	if err != nil {
		return err
	}
	err = lib.Initialize()
	if err != nil && !hasErrorCode(err, pkcs11.CKR_CRYPTOKI_ALREADY_INITIALIZED) {
		return status.Errorf(codeUnreachable, "cannot initialize the library: %v; check the library's own configuration, "+
			"and use env in the plugin block to set the library's environment variables", err)
	}
	defer lib.Finalize()

	slot, token, err := findToken(lib, w.config)
	if err != nil {
		return err
	}
	if err := checkPINCounter(token); err != nil {
		return err
	}

	handle, err := lib.OpenSession(slot, pkcs11.CKF_SERIAL_SESSION)
	if err != nil {
		return tokenError("open a session", err)
	}
	defer lib.CloseSession(handle)

	err = lib.Login(handle, pkcs11.CKU_USER, w.config.PIN)
	switch {
	case hasErrorCode(err, pkcs11.CKR_PIN_INCORRECT, pkcs11.CKR_PIN_INVALID, pkcs11.CKR_PIN_LEN_RANGE):
		w.wrongPIN = status.Errorf(codeRefused, "the token %q rejected the PIN (%v)", token.Label, err)
		return w.wrongPIN
	case err != nil && !hasErrorCode(err, pkcs11.CKR_USER_ALREADY_LOGGED_IN):
		return tokenError("log in", err)
	}
	defer lib.Logout(handle)

	return use(&session{lib, handle, w.config})
}

// checkPINCounter leaves the last login attempt to a person. Only the token can count failures across nodes and restarts.
func checkPINCounter(token pkcs11.TokenInfo) error {
	switch {
	case token.Flags&pkcs11.CKF_USER_PIN_LOCKED != 0:
		return status.Errorf(codeRefused, "the PIN of the token %q is locked: unlock it with the security officer's PIN", token.Label)
	case token.Flags&pkcs11.CKF_USER_PIN_FINAL_TRY != 0:
		return status.Errorf(codeRefused, "one more wrong PIN would lock the token %q, so the plugin did not try to log in: "+
			"check the configured PIN, then reset the PIN retry counter by logging in once with \"pkcs11-tool --login\"", token.Label)
	}
	return nil
}

// findToken returns the one token that matches every configured selector. Guessing among several could send the PIN to the wrong one.
func findToken(lib *pkcs11.Ctx, c hsmconfig.Config) (slot uint, token pkcs11.TokenInfo, err error) {
	slots, err := lib.GetSlotList(true)
	if err != nil {
		return 0, token, tokenError("list the slots", err)
	}

	var present []string
	matches := 0
	for _, id := range slots {
		info, err := lib.GetTokenInfo(id)
		if err != nil {
			continue
		}
		isBlank := info.Flags&pkcs11.CKF_TOKEN_INITIALIZED == 0 && info.Label == ""
		if isBlank {
			continue
		}

		info.Label = strings.TrimRight(info.Label, "\x00 ")
		info.SerialNumber = strings.TrimRight(info.SerialNumber, "\x00 ")
		present = append(present, fmt.Sprintf("%q in slot %d", info.Label, id))
		if c.MatchesToken(uint64(id), info.Label, info.SerialNumber) {
			slot, token = id, info
			matches++
		}
	}

	switch {
	case matches > 1:
		return 0, token, status.Errorf(codeSettings, "%d tokens match: set slot or serial to choose one of %s",
			matches, strings.Join(present, ", "))
	case len(present) == 0:
		return 0, token, status.Error(codeUnreachable,
			"the library found no token: connect the token, and check that the server's operating system user may access it")
	case matches == 0:
		return 0, token, status.Errorf(codeUnreachable, "the configured token is not present: "+
			"connect it, or correct token_label, slot or serial. The library found %s", strings.Join(present, ", "))
	}
	return slot, token, nil
}

func hasErrorCode(err error, codes ...pkcs11.Error) bool {
	var code pkcs11.Error
	return errors.As(err, &code) && slices.Contains(codes, code)
}

func tokenError(action string, err error) error {
	switch {
	case hasErrorCode(err, pkcs11.CKR_PIN_LOCKED, pkcs11.CKR_PIN_EXPIRED, pkcs11.CKR_USER_PIN_NOT_INITIALIZED):
		return status.Errorf(codeRefused, "%s: %v; set the PIN again with the token vendor's tools", action, err)
	case hasErrorCode(err, pkcs11.CKR_KEY_FUNCTION_NOT_PERMITTED, pkcs11.CKR_USER_NOT_LOGGED_IN, pkcs11.CKR_FUNCTION_REJECTED):
		return status.Errorf(codeRefused, "%s: %v; the key must allow this user to encrypt and decrypt", action, err)
	case hasErrorCode(err, pkcs11.CKR_MECHANISM_INVALID, pkcs11.CKR_MECHANISM_PARAM_INVALID,
		pkcs11.CKR_ARGUMENTS_BAD, pkcs11.CKR_KEY_TYPE_INCONSISTENT):
		return status.Errorf(codeSettings, "%s: %v; check that the token supports the mechanism. "+
			"Some tokens support RSA only with rsa_oaep_hash = \"sha1\"", action, err)
	}
	return status.Errorf(codeUnreachable, "%s: %v; check the token and its connection", action, err)
}
