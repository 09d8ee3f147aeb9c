package tpm

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"time"

	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

const (
	headerSize  = 10   // tag, size and response code
	maxResponse = 4096 // the size of the kernel's buffer
	tagTPM12    = 0x00c4
	maxHandles  = 64
)

var devicePath = regexp.MustCompile(`^/dev/tpm(rm)?[0-9]+$`)

// device locates the TPM. Its kind depends only on the path, so it is known even while the file is missing.
// open enforces the kind: otherwise an edited path could hand the key to a software TPM without consent.
type device struct {
	path    string
	socket  bool
	managed bool // the kernel's resource manager flushes our handles on close or exit
}

func parseDevice(path string) (device, error) {
	if !filepath.IsAbs(path) {
		return device{}, fmt.Errorf("device: %q is not an absolute path: use %s, or the path of swtpm's Unix socket", path, DefaultDevice)
	}

	path = filepath.Clean(path)
	match := devicePath.FindStringSubmatch(path)
	if match == nil {
		return device{path: path, socket: true}, nil
	}
	return device{path: path, managed: match[1] == "rm"}, nil
}

// open connects to the TPM. It checks the file's type first, so that it never writes to another kind of file.
func (d device) open(ctx context.Context, timeout time.Duration) (*conn, error) {
	info, err := os.Stat(d.path)
	if err != nil {
		return nil, d.openError(err)
	}

	switch {
	case d.socket && info.Mode()&fs.ModeSocket == 0:
		return nil, failure(seal.ErrUnreachable, "the path is not a Unix socket: "+
			"set device to /dev/tpmrmN, /dev/tpmN or the socket of swtpm")
	case !d.socket && info.Mode()&fs.ModeCharDevice == 0:
		return nil, failure(seal.ErrUnreachable, "the path is not a character device: check that the machine has a TPM 2.0; "+
			"in a container, also check that the host's TPM device is passed in")
	}

	if d.socket {
		socket, err := new(net.Dialer).DialContext(ctx, "unix", d.path)
		if err != nil {
			return nil, d.openError(err)
		}
		// The deadline is later than ctx's, so that an abandoned call can still flush its handles.
		_ = socket.SetDeadline(time.Now().Add(2 * timeout)) // fails only on a closed socket
		return &conn{ctx: ctx, file: socket}, nil
	}

	// os.OpenFile would set O_NONBLOCK, with which the driver reports a response that is not ready as the end of the file.
	fd, err := syscall.Open(d.path, syscall.O_RDWR|syscall.O_CLOEXEC|syscall.O_NOCTTY, 0)
	if err != nil {
		return nil, d.openError(err)
	}
	return &conn{ctx: ctx, file: os.NewFile(uintptr(fd), d.path), managed: d.managed}, nil
}

// conn is an open TPM, for one call. It implements go-tpm's transport.TPM.
type conn struct {
	ctx     context.Context
	file    io.ReadWriteCloser
	managed bool
	broken  error // after a failed exchange, responses can no longer be matched to commands
}

// Send runs a command, and repeats it while the TPM is busy. Such a response does not advance a session's nonces.
func (c *conn) Send(command []byte) ([]byte, error) {
	for pause := 5 * time.Millisecond; ; pause = timing.NextBackoff(pause, 5*time.Millisecond, 500*time.Millisecond) {
		if err := errors.Join(c.broken, c.ctx.Err()); err != nil {
			return nil, err
		}

		response, err := c.exchange(command)
		if err != nil {
			c.broken = err
			return nil, err
		}

		code := tpm2.TPMRC(binary.BigEndian.Uint32(response[6:])) // follows the tag and the size
		switch code {
		case tpm2.TPMRCRetry, tpm2.TPMRCYielded, tpm2.TPMRCTesting, tpm2.TPMRCCanceled, tpm2.TPMRCNVRate, tpm2.TPMRCNVUnavailable:
			timing.Sleep(c.ctx, pause)
		default:
			return response, nil
		}
	}
}

// exchange sends a command and reads its response. The first read asks for all of it, because old kernels discard the rest.
func (c *conn) exchange(command []byte) ([]byte, error) {
	if _, err := c.file.Write(command); err != nil {
		return nil, ioError(err)
	}

	response := make([]byte, maxResponse)
	n, err := io.ReadAtLeast(c.file, response, headerSize)
	if err != nil {
		return nil, ioError(err)
	}

	tag := tpm2.TPMST(binary.BigEndian.Uint16(response))
	size := int64(binary.BigEndian.Uint32(response[2:]))
	isTPM20 := tag == tpm2.TPMSTNoSessions || tag == tpm2.TPMSTSessions
	switch {
	case tag == tagTPM12:
		return nil, failure(seal.ErrBadResponse, "the device is a TPM 1.2, but this seal needs a TPM 2.0: "+
			"switch the TPM to 2.0 in the firmware's settings, or use another seal")
	case !isTPM20 || size < int64(n) || size > maxResponse:
		return nil, failure(seal.ErrBadResponse, "the device did not send a TPM 2.0 response: check the seal's \"device\" setting")
	}

	if _, err := io.ReadFull(c.file, response[n:size]); err != nil {
		return nil, ioError(err)
	}
	return response[:size], nil
}

// flushAll unloads all transient objects and sessions. Without a resource manager, the TPM serves one client at a
// time, so they are ours or abandoned. Clients of the resource manager have nothing loaded between their commands.
func (c *conn) flushAll() error {
	if c.managed {
		return nil
	}

	for _, kind := range []tpm2.TPMHT{tpm2.TPMHTTransient, tpm2.TPMHTHMACSession} { // the latter lists policy sessions too
		response, err := tpm2.GetCapability{
			Capability:    tpm2.TPMCapHandles,
			Property:      uint32(kind) << 24, // the first handle of that kind, which is a handle's top byte
			PropertyCount: maxHandles,
		}.Execute(c)
		if err != nil {
			return fmt.Errorf("list handles: %w", err)
		}
		list, err := response.CapabilityData.Data.Handles()
		if err != nil {
			return fmt.Errorf("list handles: %w", err)
		}

		for _, handle := range list.Handle {
			if _, err := (tpm2.FlushContext{FlushHandle: handle}).Execute(c); err != nil {
				return fmt.Errorf("flush a handle: %w", err)
			}
		}
	}
	return nil
}

// close flushes the call's handles, even if the caller has given up. If that fails, the next call flushes them.
func (c *conn) close() {
	defer c.file.Close()

	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.ctx), time.Second)
	defer cancel()
	c.ctx = ctx
	_ = c.flushAll()
}
