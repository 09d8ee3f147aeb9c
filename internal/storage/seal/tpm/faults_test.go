//go:build services

package tpm

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-tpm/tpm2"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/tpmtest"
)

func TestUnusableDevices(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte("precious"), 0o600); err != nil {
		t.Fatal(err)
	}
	asDevice := func(path string) *Seal {
		s := newSeal(t, path, "")
		s.device.socket = false
		return s
	}
	m := tpmtest.New(t)
	wantWrapError(t, newSeal(t, file, ""), seal.ErrUnreachable, "not a Unix socket")
	wantWrapError(t, asDevice(file), seal.ErrUnreachable, "not a character device")
	wantWrapError(t, asDevice(m.Socket), seal.ErrUnreachable, "not a character device")
	wantWrapError(t, asDevice(file+".missing"), seal.ErrUnreachable, "enable the TPM 2.0")
	wantWrapError(t, newSeal(t, file+".missing", ""), seal.ErrUnreachable, "start swtpm")
	if data, _ := os.ReadFile(file); string(data) != "precious" {
		t.Errorf("a regular file was written to: %q", data)
	}
	m.Tool("hierarchycontrol", "-C", "p", "shEnable", "clear")
	wantWrapError(t, newSeal(t, m.Socket, ""), seal.ErrRefused, "storage hierarchy is disabled")
	m.PowerOff()
	wantWrapError(t, newSeal(t, m.Socket, ""), seal.ErrUnreachable, "start swtpm")
	wantWrapError(t, newSeal(t, tpmtest.NewWithFlags(t, "--flags", "not-need-init,startup-clear").Socket, ""), seal.ErrBadResponse, "TPM 1.2")
	wantWrapError(t, newSeal(t, tpmtest.NewWithFlags(t, "--tpm2", "--flags", "not-need-init").Socket, ""), seal.ErrUnreachable, "startup-clear")
	wantWrapError(t, newSeal(t, tpmtest.NewWithFlags(t, "--tpm2").Socket, ""), seal.ErrUnreachable, "startup-clear")

	// Tests run as root, whom no file mode stops.
	d := device{path: DefaultDevice}
	wantError(t, d.openError(syscall.EACCES), seal.ErrRefused, "supplementalGroups")
	wantError(t, d.openError(syscall.EPERM), seal.ErrRefused, "device plugin")
	wantError(t, d.openError(syscall.EBUSY), seal.ErrUnreachable, "another process")
	wantError(t, device{socket: true}.openError(&fs.PathError{Err: syscall.EACCES}), seal.ErrRefused, "--server")
}

// newCharacterDevice returns a seal on a pseudo-terminal that leads to b, in place of the kernel's TPM driver.
func newCharacterDevice(t *testing.T, b *bus) *Seal {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	must(err)
	must(unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	must(err)
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	must(err)
	t.Cleanup(func() { terminal.Close() })
	raw := unix.Termios{Cflag: unix.CS8 | unix.CREAD | unix.B38400}
	raw.Cc[unix.VMIN] = 1
	must(unix.IoctlSetTermios(int(terminal.Fd()), unix.TCSETS, &raw))
	go b.serve(master)
	s := newSeal(t, terminal.Name(), "7")
	s.device.socket = false
	return s
}

func TestHungDevice(t *testing.T) {
	b := newBus(t, newBootedTPM(t).Socket)
	s := newCharacterDevice(t, b)
	wrapped := mustWrap(t, s)
	hung, resume := make(chan struct{}), make(chan struct{})
	b.set(changeResponse(2, func(response []byte) []byte {
		close(hung)
		<-resume
		return response
	}))
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-hung
		cancel()
	}()
	_, err := s.Unwrap(ctx, wrapped)
	wantError(t, err, context.Canceled, "cancelled")

	impatient := *s
	impatient.timeout = 5 * time.Millisecond
	before := runtime.NumGoroutine()
	for range 30 {
		wantUnwrapError(t, &impatient, wrapped, seal.ErrTimeout, "did not respond in time")
	}
	if more := runtime.NumGoroutine() - before; more > 10 {
		t.Errorf("%d more goroutines wait for the device", more)
	}
	close(resume)
	mustUnwrap(t, s, wrapped)
}

func TestBusyTPMIsAskedAgain(t *testing.T) {
	m := newBootedTPM(t)
	b := newBus(t, m.Socket)
	s := newSeal(t, b.socket, "7")
	codes := []tpm2.TPMRC{tpm2.TPMRCRetry, tpm2.TPMRCYielded, tpm2.TPMRCTesting, tpm2.TPMRCCanceled, tpm2.TPMRCNVRate, tpm2.TPMRCNVUnavailable}
	count := 0
	b.set(func(command []byte, send func([]byte) []byte) []byte {
		if count++; count%2 == 1 {
			return errorResponse(codes[count/2%len(codes)])
		}
		return send(command)
	})
	wrapped := mustWrap(t, s)
	mustUnwrap(t, s, wrapped)

	// The kernel extends PCR 10 between the policy and the command, more often than the TPM has room for sessions.
	extend := slices.Concat([]byte{0x80, 2, 0, 0, 0, 65, 0, 0, 1, 0x82, 0, 0, 0, 10, 0, 0, 0, 9, 0x40, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0x0b}, make([]byte, 32))
	extends := 5
	b.set(on(tpm2.TPMCCUnseal, func(command []byte, send func([]byte) []byte) []byte {
		if extends--; extends >= 0 {
			send(extend)
		}
		return send(command)
	}))
	mustUnwrap(t, s, wrapped)
	if n := len(commands(b.set(nil), tpm2.TPMCCUnseal)); n != 6 {
		t.Errorf("%d attempts, want 6", n)
	}

	b.set(func([]byte, func([]byte) []byte) []byte { return errorResponse(tpm2.TPMRCRetry) })
	s.timeout = 50 * time.Millisecond
	wantUnwrapError(t, s, wrapped, seal.ErrTimeout, "keeps the TPM busy")
}

// TestInterruptedCallsLeaveNoHandles interrupts a call after each of its commands.
func TestInterruptedCallsLeaveNoHandles(t *testing.T) {
	m := newBootedTPM(t)
	b := newBus(t, m.Socket)
	s := newSeal(t, b.socket, "7")
	wrapped := mustWrap(t, s)
	b.set(nil)
	mustUnwrap(t, s, wrapped)
	for step := range len(b.set(nil)) / 2 {
		// To the TPM, a lost connection is the same as a killed server. The next call cleans up.
		for range 4 {
			b.set(changeResponse(step, func([]byte) []byte { return nil }))
			if _, err := s.Unwrap(t.Context(), wrapped); err != nil {
				wantError(t, err, seal.ErrUnreachable, "connection failed")
			}
		}
		b.set(nil)
		mustUnwrap(t, s, wrapped)

		ctx, cancel := context.WithCancel(t.Context())
		b.set(changeResponse(step, func(response []byte) []byte {
			cancel()
			return response
		}))
		_, _ = s.Unwrap(ctx, wrapped)
		cancel()
		s.busy <- struct{}{} // waits for the call's goroutine
		<-s.busy
		wantNoHandles(t, m)
	}
}

func TestPublicKeyTooLongForItsCurve(t *testing.T) {
	m := tpmtest.New(t)
	b := newBus(t, m.Socket)
	b.set(on(tpm2.TPMCCCreatePrimary, func(command []byte, send func([]byte) []byte) []byte {
		const publicAt = headerSize + 4 + 4 // after the handle and the size of the parameters
		response := send(command)
		public, coordinate := tpm2.ECCSRKTemplate, tpm2.TPM2BECCParameter{Buffer: bytes.Repeat([]byte{1}, 40)}
		public.Unique = tpm2.NewTPMUPublicID(tpm2.TPMAlgECC, &tpm2.TPMSECCPoint{X: coordinate, Y: coordinate})
		response = slices.Concat(response[:publicAt], tpm2.Marshal(tpm2.New2B(public)), response[publicAt+2+binary.BigEndian.Uint16(response[publicAt:]):])
		binary.BigEndian.PutUint32(response[2:], uint32(len(response)))
		binary.BigEndian.PutUint32(response[publicAt-4:], binary.BigEndian.Uint32(response[publicAt-4:])+16)
		return response
	}))
	wantWrapError(t, newSeal(t, b.socket, ""), seal.ErrBadResponse, "the TPM's response is invalid")
	wantNoHandles(t, m)
}

// FuzzResponses overwrites a part of one response, or cuts it off there. The result is the right key, or an error with a class.
func FuzzResponses(f *testing.F) {
	for step := range uint8(10) {
		for _, offset := range []uint16{0, 2, 6, 9, 10, 14, 16, 19, 21, 30, 50, 90} {
			f.Add(step, offset, []byte{0xff, 0xff})
			f.Add(step, offset, []byte{})
		}
	}
	b := newBus(f, newBootedTPM(f).Socket)
	s := newSeal(f, b.socket, "7")
	wrapped := mustWrap(f, s)
	f.Fuzz(func(t *testing.T, step uint8, offset uint16, garbage []byte) {
		change := func(response []byte) []byte {
			at := int(offset) % len(response)
			if copy(response[at:], garbage) == 0 && at >= headerSize {
				response = response[:at]
				binary.BigEndian.PutUint32(response[2:], uint32(at))
			}
			return response
		}
		check := func(err error) {
			classes := []error{seal.ErrBadResponse, seal.ErrRefused, seal.ErrUnreachable, secret.ErrOpen}
			if err != nil && (!slices.ContainsFunc(classes, func(class error) bool { return errors.Is(err, class) }) || strings.Contains(err.Error(), testKey)) {
				t.Errorf("unexpected error: %v", err)
			}
		}
		b.set(changeResponse(int(step%16), change))
		key, err := s.Unwrap(t.Context(), wrapped)
		if check(err); err == nil && string(key) != testKey {
			t.Errorf("unwrapped %q", key)
		}
		b.set(changeResponse(int(step%16), change))
		_, err = s.Wrap(t.Context(), []byte(testKey))
		check(err)
		b.set(nil)
		mustUnwrap(t, s, wrapped)
	})
}
