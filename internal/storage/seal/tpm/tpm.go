// Package tpm implements a seal with this machine's TPM 2.0. Only that TPM can unwrap the key, optionally only while
// some PCRs keep their values. Nothing is stored in the TPM. docs/format/seals.md specifies the stored format.
package tpm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
)

const (
	// DefaultDevice is the first TPM, behind the kernel's resource manager.
	DefaultDevice = "/dev/tpmrm0"
	// callTimeout bounds a call, including its wait for the previous one.
	callTimeout = 10 * time.Second
)

// Config has the settings of a seal "tpm" block.
type Config struct {
	Device string // /dev/tpmrmN, /dev/tpmN or the Unix socket of swtpm; empty means DefaultDevice
	PCRs   string // comma-separated indexes in the SHA-256 bank; empty means none
}

// Seal implements seal.Auto.
type Seal struct {
	device  device
	pcrs    []uint8
	timeout time.Duration
	// busy is full while a goroutine uses the device. A call into a hung driver cannot be interrupted, so later calls
	// wait here instead of blocking one more thread each.
	busy chan struct{}
	// opened has the PCR values under which this process has unsealed a key. busy guards it.
	opened []pcr
}

// New checks the settings. It does not open the device.
func New(c Config) (*Seal, error) {
	d, err := parseDevice(cmp.Or(c.Device, DefaultDevice))
	if err != nil {
		return nil, err
	}
	pcrs, err := parsePCRs(c.PCRs)
	if err != nil {
		return nil, err
	}
	return &Seal{device: d, pcrs: pcrs, timeout: callTimeout, busy: make(chan struct{}, 1)}, nil
}

func (s *Seal) Type() string { return "tpm" }

// Key describes what key holders consent to: the kind of device and the PCRs. It is the same on nodes whose paths differ.
// Enrollments store it, so its form must not change.
func (s *Seal) Key() string {
	kind := "device"
	if s.device.socket {
		kind = "socket"
	}
	if len(s.pcrs) == 0 {
		return kind
	}
	return kind + " pcrs=" + formatPCRs(s.pcrs)
}

// Wrap binds the key to the current values of the configured PCRs.
func (s *Seal) Wrap(ctx context.Context, key []byte) ([]byte, error) {
	return s.call(ctx, key, func(c *conn, key []byte) ([]byte, error) {
		b, err := c.seal(key, s.pcrs)
		if err != nil {
			return nil, err
		}
		if err := checkStable(s.opened, b.pcrs); err != nil {
			return nil, err
		}
		return b.encode()
	})
}

// Unwrap uses the PCRs in wrapped, not the configured ones.
func (s *Seal) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	b, err := decodeBlob(bytes.Clone(wrapped))
	if err != nil {
		return nil, err
	}

	return s.call(ctx, nil, func(c *conn, _ []byte) ([]byte, error) {
		key, err := c.unseal(b)
		if err != nil {
			return nil, err
		}
		s.opened = b.pcrs
		return key, nil
	})
}

// Stale reports whether wrapped is bound to a different set of PCRs than the configured one.
func (s *Seal) Stale(_ context.Context, wrapped []byte) (bool, error) {
	b, err := decodeBlob(wrapped)
	if err != nil {
		return false, err
	}
	return !slices.Equal(indexes(b.pcrs), s.pcrs), nil
}

// operation is the work of one call on an open device.
type operation func(c *conn, key []byte) ([]byte, error)

// call runs op in a goroutine that may outlive the call. That goroutine gets its own copy of key.
func (s *Seal) call(ctx context.Context, key []byte, op operation) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	select {
	case s.busy <- struct{}{}:
	case <-ctx.Done():
		return nil, s.explain(ctx.Err())
	}

	type result struct {
		out []byte
		err error
	}
	done := make(chan result)
	key = bytes.Clone(key)
	go func() {
		out, err := s.run(ctx, key, op)
		clear(key)
		<-s.busy
		select {
		case done <- result{out, err}:
		case <-ctx.Done():
			clear(out)
		}
	}()

	select {
	case r := <-done:
		if r.err != nil {
			return nil, s.explain(r.err)
		}
		return r.out, nil
	case <-ctx.Done():
		return nil, s.explain(ctx.Err())
	}
}

// run opens the device for op, and leaves nothing loaded in the TPM.
func (s *Seal) run(ctx context.Context, key []byte, op operation) (out []byte, err error) {
	// go-tpm indexes into responses without checking every length.
	defer func() {
		if recover() != nil {
			out, err = nil, errors.New("it cannot be parsed")
		}
	}()

	c, err := s.device.open(ctx, s.timeout)
	if err != nil {
		return nil, err
	}
	defer c.close()

	// A process that was killed during a call leaves its handles loaded, and a TPM may have room for only three.
	if err := c.flushAll(); err != nil {
		return nil, err
	}
	return op(c, key)
}
