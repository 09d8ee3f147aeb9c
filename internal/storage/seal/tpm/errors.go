package tpm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// explainedError has a message with the cause and the remedy, and one of the seal package's errors as its class.
type explainedError struct {
	class   error
	message string
}

func (e *explainedError) Error() string { return e.message }
func (e *explainedError) Unwrap() error { return e.class }

func failure(class error, format string, args ...any) error {
	return &explainedError{class, fmt.Sprintf(format, args...)}
}

// explain adds the device's path, and a class and a remedy if err has none.
func (s *Seal) explain(err error) error {
	var explained *explainedError
	var code tpm2.TPMRC
	switch {
	case errors.As(err, &explained):
		err = explained
	case errors.Is(err, context.Canceled):
		err = failure(errors.Join(seal.ErrTimeout, err), "the call was cancelled")
	case errors.Is(err, context.DeadlineExceeded):
		err = failure(errors.Join(seal.ErrTimeout, err), "the TPM did not respond in time: "+
			"check the kernel log or swtpm; also check whether another process keeps the TPM busy")
	case errors.As(err, &code):
		err = explainCode(code, err)
	default:
		err = failure(seal.ErrBadResponse, "the TPM's response is invalid (%v): if this persists, the TPM or its connection is faulty", err)
	}

	return fmt.Errorf("TPM %s: %w", s.device.path, err)
}

func explainCode(code tpm2.TPMRC, err error) error {
	switch {
	case code == tpm2.TPMRCInitialize, code == tpm2.TPMRCFailure, code == tpm2.TPMRCReboot, code == tpm2.TPMRCUpgrade:
		return failure(seal.ErrUnreachable, "the TPM is not started, or has failed (%v): "+
			"restart the machine, or run swtpm with --flags not-need-init,startup-clear", err)
	case errors.Is(code, tpm2.TPMRCHierarchy), code == tpm2.TPMRCDisabled:
		return failure(seal.ErrRefused, "the TPM's storage hierarchy is disabled (%v): "+
			"enable that hierarchy in the firmware's settings", err)
	case code.IsWarning():
		return failure(seal.ErrUnreachable, "the TPM cannot run the command now (%v): if this persists, restart the machine", err)
	}
	return failure(seal.ErrRefused, "the TPM refused a command (%v): the seal needs a TPM 2.0 with ECC P-256, AES-128 and SHA-256", err)
}

func ioError(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, syscall.ETIME) {
		return context.DeadlineExceeded
	}
	return failure(seal.ErrUnreachable, "the connection failed (%v): check the kernel log, or check swtpm if you use it", err)
}

func (d device) openError(err error) error {
	noListener := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.Is(err, fs.ErrPermission) && d.socket:
		return failure(seal.ErrRefused, "user %d is not allowed to connect to the socket: "+
			"set uid, gid or mode in swtpm's --server option", os.Getuid())
	case errors.Is(err, syscall.EPERM): // before fs.ErrPermission, which matches it too
		return failure(seal.ErrRefused, "the device cgroup denies access: "+
			"a pod needs a device plugin or privileged mode, and a systemd unit needs DeviceAllow=%s", d.path)
	case errors.Is(err, fs.ErrPermission):
		return failure(seal.ErrRefused, "user %d is not allowed to open the device: "+
			"add the user to the device's group (usually tss), or add that group's ID to the pod's supplementalGroups", os.Getuid())
	case d.socket && noListener:
		return failure(seal.ErrUnreachable, "no process listens on this socket: start swtpm, or set device to %s", DefaultDevice)
	case errors.Is(err, fs.ErrNotExist):
		return failure(seal.ErrUnreachable, "the device does not exist: "+
			"enable the TPM 2.0 in the firmware or the VM (TPM 1.2 is not supported). "+
			"Then pass the device into the container or the systemd unit, as docs/operations/auto-unseal.md shows")
	case errors.Is(err, syscall.EBUSY):
		return failure(seal.ErrUnreachable, "another process has the device open: use %s, which several processes can share", DefaultDevice)
	}
	return failure(seal.ErrUnreachable, "the device cannot be opened (%v): check the kernel log, or check swtpm if you use it", err)
}
