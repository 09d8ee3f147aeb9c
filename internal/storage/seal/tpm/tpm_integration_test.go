//go:build services

package tpm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/sealtest"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/tpmtest"
)

const testKey = "a key of thirty-two bytes, plain"

// newBootedTPM has a measurement in PCR 7.
func newBootedTPM(t testing.TB) *tpmtest.TPM {
	t.Helper()
	m := tpmtest.New(t)
	m.Measure(7, "secure boot")
	return m
}

func reboot(m *tpmtest.TPM) {
	m.PowerOff()
	m.PowerOn()
	m.Measure(7, "secure boot")
}

func mustWrap(t testing.TB, s *Seal) []byte {
	t.Helper()
	wrapped, err := s.Wrap(t.Context(), []byte(testKey))
	if err != nil {
		t.Fatal(err)
	}
	return wrapped
}

func mustUnwrap(t testing.TB, s *Seal, wrapped []byte) {
	t.Helper()
	if key, err := s.Unwrap(t.Context(), wrapped); err != nil || string(key) != testKey {
		t.Fatalf("unwrapped %q, %v", key, err)
	}
}

func wantUnwrapError(t *testing.T, s *Seal, wrapped []byte, class error, text string) {
	t.Helper()
	_, err := s.Unwrap(t.Context(), wrapped)
	wantError(t, err, class, text)
}

func wantWrapError(t *testing.T, s *Seal, class error, text string) {
	t.Helper()
	_, err := s.Wrap(t.Context(), []byte(testKey))
	wantError(t, err, class, text)
}

func handles(m *tpmtest.TPM) (list string) {
	for _, kind := range []string{"transient", "loaded-session", "saved-session", "persistent", "nv-index"} {
		list += m.Tool("getcap", "handles-"+kind)
	}
	return list
}

func wantNoHandles(t *testing.T, m *tpmtest.TPM) {
	t.Helper()
	if list := handles(m); list != "" {
		t.Errorf("left in the TPM:\n%s", list)
	}
}

func TestContract(t *testing.T) {
	mine, other := newBootedTPM(t), newBootedTPM(t)
	for _, pcrs := range []string{"", "7"} {
		sealtest.Test(t, newSeal(t, mine.Socket, pcrs), newSeal(t, other.Socket, pcrs))
	}
	wantNoHandles(t, mine)
}

func TestKeyNeverCrossesTheBusInClear(t *testing.T) {
	b := newBus(t, newBootedTPM(t).Socket)
	for _, pcrs := range []string{"", "7"} {
		s := newSeal(t, b.socket, pcrs)
		wrapped := mustWrap(t, s)
		mustUnwrap(t, s, wrapped)
		stored, _ := decodeBlob(wrapped)
		traffic := b.set(nil)
		// With the private area, a listener could later ask the TPM for the key, without having the disk.
		if all := bytes.Join(traffic, nil); bytes.Contains(all, []byte(testKey[:16])) || bytes.Contains(all, stored.private[:16]) {
			t.Errorf("pcrs %q: the key or the sealed object is on the bus", pcrs)
		}
		// An unsalted session encrypts too, but with a key that follows from the traffic.
		sessions := commands(traffic, tpm2.TPMCCStartAuthSession)
		for _, command := range sessions {
			saltKey, saltSize := binary.BigEndian.Uint32(command[headerSize:]), binary.BigEndian.Uint16(command[headerSize+8+2+nonceSize:])
			if tpm2.TPMHandle(saltKey) == tpm2.TPMRHNull || saltSize < 64 {
				t.Errorf("pcrs %q: a session is not salted: %x", pcrs, command)
			}
		}
		if len(sessions) != 3 {
			t.Errorf("pcrs %q: %d sessions, want one each for Create, Load and Unseal", pcrs, len(sessions))
		}
	}
}

func TestAnotherPrimaryKeyIsRefused(t *testing.T) {
	b, other := newBus(t, tpmtest.New(t).Socket), newBus(t, tpmtest.New(t).Socket)
	s := newSeal(t, b.socket, "")
	wrapped := mustWrap(t, s)
	stored, _ := decodeBlob(wrapped)
	otherStored, _ := decodeBlob(mustWrap(t, newSeal(t, other.socket, "")))
	traffic := other.set(nil)
	otherPrimary := traffic[1+slices.IndexFunc(traffic, func(m []byte) bool { return commandCode(m) == tpm2.TPMCCCreatePrimary })]
	for _, response := range [][]byte{otherPrimary, bytes.Replace(otherPrimary, otherStored.primary, stored.primary, 1)} { // the latter claims the right name
		b.set(on(tpm2.TPMCCCreatePrimary, func(command []byte, send func([]byte) []byte) []byte {
			send(command)
			return response
		}))
		wantUnwrapError(t, s, wrapped, secret.ErrOpen, "not the TPM that sealed the key")
		if len(commands(b.set(nil), tpm2.TPMCCStartAuthSession)) != 0 {
			t.Error("a session was salted with the other key")
		}
	}
}

func TestClearedTPM(t *testing.T) {
	m := tpmtest.New(t)
	s := newSeal(t, m.Socket, "")
	wrapped := mustWrap(t, s)
	m.Tool("clear")
	wantUnwrapError(t, s, wrapped, secret.ErrOpen, "cleared or replaced")
	wantNoHandles(t, m)
	mustUnwrap(t, s, mustWrap(t, s))
}

func TestPowerCutsCauseNoLockout(t *testing.T) {
	m := newBootedTPM(t)
	m.Tool("dictionarylockout", "--setup-parameters", "--max-tries=3", "--recovery-time=86400", "--lockout-recovery-time=86400")
	plain, bound := newSeal(t, m.Socket, ""), newSeal(t, m.Socket, "7")
	wrapped := [][]byte{mustWrap(t, plain), mustWrap(t, bound)}
	for range 20 {
		reboot(m)
		mustUnwrap(t, plain, wrapped[0])
		mustUnwrap(t, bound, wrapped[1])
	}
	if state := m.Tool("getcap", "properties-variable"); !strings.Contains(state, "TPM2_PT_LOCKOUT_COUNTER: 0x0\n") {
		t.Errorf("power cuts count as wrong passwords:\n%s", state)
	}

	// A lockout that other software causes does not affect the seal.
	m.Tool("createprimary", "-G", "ecc", "-p", "right", "-c", "other.ctx")
	for range 4 {
		_, _ = m.TryTool("create", "-C", "other.ctx", "-P", "wrong", "-G", "aes")
		m.Tool("flushcontext", "-t")
	}
	if state := m.Tool("getcap", "properties-variable"); !strings.Contains(state, "TPM2_PT_LOCKOUT_COUNTER: 0x3\n") {
		t.Fatalf("the TPM is not locked out:\n%s", state)
	}
	mustUnwrap(t, plain, wrapped[0])
	mustUnwrap(t, bound, mustWrap(t, bound))
}

func TestChangedPCRs(t *testing.T) {
	m := tpmtest.New(t)
	for i := range 10 { // more than one TPM2_PCR_Read returns
		m.Measure(i, "boot")
	}
	s, unbound := newSeal(t, m.Socket, "0,1,2,3,4,5,6,7,8,9"), newSeal(t, m.Socket, "")
	wrapped := mustWrap(t, s)
	m.Measure(10, "not selected")
	mustUnwrap(t, s, wrapped)
	mustUnwrap(t, unbound, wrapped)
	if stale, err := unbound.Stale(t.Context(), wrapped); !stale || err != nil {
		t.Errorf("with other PCRs configured: stale is %v, %v", stale, err)
	}
	m.Measure(2, "another card")
	m.Measure(9, "another kernel")
	wantUnwrapError(t, s, wrapped, seal.ErrRefused, "PCR 2,9 changed")
	wantUnwrapError(t, unbound, wrapped, seal.ErrRefused, "PCR 2,9 changed")

	// The TPM enforces the PCRs, whatever the file says.
	current, _ := decodeBlob(mustWrap(t, newSeal(t, m.Socket, "0,1,2,3,4,5,6,7,8,9")))
	for _, pcrs := range [][]pcr{nil, current.pcrs, current.pcrs[:1]} {
		edited, _ := decodeBlob(wrapped)
		edited.pcrs = pcrs
		data, _ := edited.encode()
		if _, err := s.Unwrap(t.Context(), data); err == nil {
			t.Errorf("a file that was edited to list PCRs %v opens", indexes(pcrs))
		}
	}
	wantNoHandles(t, m)
}

func TestPCRsThatProtectNothingAreRefused(t *testing.T) {
	m := newBootedTPM(t)
	wantWrapError(t, newSeal(t, m.Socket, "7,8"), seal.ErrRefused, "nothing was measured into PCR 8")
	wantWrapError(t, newSeal(t, m.Socket, "17"), seal.ErrRefused, "nothing was measured into PCR 17")
	s := newSeal(t, m.Socket, "7")
	wrapped := mustWrap(t, s)
	m.Tool("pcrallocate", "sha1:all+sha256:none")
	m.PowerOff()
	m.PowerOn()
	wantWrapError(t, s, seal.ErrRefused, "no PCR 7 in its SHA-256 bank")
	wantUnwrapError(t, s, wrapped, seal.ErrRefused, "no PCR 7 in its SHA-256 bank")
}

// persistSRK stores a storage root key as docs/operations/auto-unseal.md shows.
func persistSRK(m *tpmtest.TPM, algorithm, attributes string) {
	m.Tool("createprimary", "-C", "o", "-P", "owner", "-G", algorithm, "-c", "srk.ctx",
		"-a", "fixedtpm|fixedparent|sensitivedataorigin|userwithauth|restricted|decrypt"+attributes)
	m.Tool("evictcontrol", "-C", "o", "-P", "owner", "-c", "srk.ctx", "0x81000001")
	m.Tool("flushcontext", "-t")
}

func TestOwnerPassword(t *testing.T) {
	for _, algorithm := range []string{"ecc", "rsa2048"} {
		m := newBootedTPM(t)
		s := newSeal(t, m.Socket, "7")
		before := mustWrap(t, s)
		m.Tool("changeauth", "-c", "o", "owner")
		wantWrapError(t, s, seal.ErrRefused, "owner password")
		wantUnwrapError(t, s, before, seal.ErrRefused, "owner password")
		persistSRK(m, "ecc", "")
		wantWrapError(t, s, seal.ErrRefused, "needs a storage root key at handle 0x81000001 with the noDA attribute")
		m.Tool("evictcontrol", "-C", "o", "-P", "owner", "-c", "0x81000001")
		persistSRK(m, algorithm, "|noda")
		wrapped := mustWrap(t, s)
		reboot(m)
		mustUnwrap(t, s, wrapped)
		if state := m.Tool("getcap", "properties-variable"); !strings.Contains(state, "TPM2_PT_LOCKOUT_COUNTER: 0x0\n") {
			t.Errorf("our attempts count as wrong passwords:\n%s", state)
		}
		m.Tool("changeauth", "-c", "o", "-p", "owner")
		mustUnwrap(t, s, wrapped)
		mustUnwrap(t, s, before)
	}
}

// TestTPM2ToolsAgree opens the stored form with another implementation, as docs/format/seals.md describes it.
func TestTPM2ToolsAgree(t *testing.T) {
	m, dir := newBootedTPM(t), t.TempDir()
	stored, _ := decodeBlob(mustWrap(t, newSeal(t, m.Socket, "7")))
	file := func(name string, data []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	sized := func(data []byte) []byte {
		return append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...)
	}
	coordinate := append([]byte{32, 0}, make([]byte, 128)...) // tpm2-tools reads a C struct
	m.Tool("createprimary", "-G", "ecc256:null:aes128cfb", "-u", file("unique", slices.Concat(coordinate, coordinate)), "-c", "srk.ctx",
		"-a", "fixedtpm|fixedparent|sensitivedataorigin|userwithauth|noda|restricted|decrypt")
	m.Tool("flushcontext", "-t")
	m.Tool("load", "-C", "srk.ctx", "-u", file("public", sized(stored.public)), "-r", file("private", sized(stored.private)), "-c", "key.ctx")
	m.Tool("flushcontext", "-t")
	if key := m.Tool("unseal", "-c", "key.ctx", "-p", "pcr:sha256:7"); key != testKey {
		t.Errorf("tpm2_unseal gives %q", key)
	}
	m.Tool("flushcontext", "-t")
	if _, err := m.TryTool("unseal", "-c", "key.ctx"); err == nil || !strings.Contains(err.Error(), "0x12F") { // TPM_RC_AUTH_UNAVAILABLE
		t.Errorf("with the empty password instead of the PCRs: %v", err)
	}
}

func TestPCRExtendedWhileRunningIsNotSealedTo(t *testing.T) {
	t.Parallel()
	m := tpmtest.New(t)
	m.Measure(7, "boot")
	s := newSeal(t, m.Socket, "7")
	key := []byte("the node key")
	if _, err := seal.WrapChecked(t.Context(), s, key); err != nil {
		t.Fatal(err)
	}
	m.Measure(7, "at run time")
	if _, err := s.Wrap(t.Context(), key); !errors.Is(err, seal.ErrRefused) || !strings.Contains(err.Error(), "PCR 7 changed while the server was running") {
		t.Errorf("got %v", err)
	}
	if _, err := seal.WrapChecked(t.Context(), newSeal(t, m.Socket, "7"), key); err != nil {
		t.Errorf("after a restart: %v", err)
	}
}
