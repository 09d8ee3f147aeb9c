package tpm

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// srkHandle is where the TCG's provisioning guidance, systemd and Windows keep a storage root key that needs no password.
const srkHandle tpm2.TPMHandle = 0x81000001

// primary is a loaded primary key of the storage hierarchy.
type primary struct {
	handle tpm2.TPMHandle
	public tpm2.TPMTPublic
	name   tpm2.TPM2BName
}

// loadPrimary derives the standard ECC storage root key from the TPM's seed. That fails if the TPM has an owner password,
// so it falls back to the persistent key. If pinned is not nil, it accepts only the key with that name.
func (c *conn) loadPrimary(pinned []byte) (*primary, error) {
	accepted := func(p *primary) bool {
		if p == nil {
			return false
		}
		return pinned == nil || bytes.Equal(p.name.Buffer, pinned)
	}

	derived, err := c.derivePrimary()
	hasOwnerPassword := errors.Is(err, tpm2.TPMRCBadAuth)
	if err != nil && !hasOwnerPassword {
		return nil, fmt.Errorf("create the primary key: %w", err)
	}
	if accepted(derived) {
		return derived, nil
	}

	persistent, err := c.readPersistentPrimary()
	if err != nil {
		return nil, fmt.Errorf("read the storage root key: %w", err)
	}
	if accepted(persistent) {
		return persistent, nil
	}

	if derived == nil && persistent == nil {
		return nil, failure(seal.ErrRefused, "the TPM has an owner password, "+
			"so the seal needs a storage root key at handle %#x with the noDA attribute: "+
			"create that key as docs/operations/auto-unseal.md shows, or remove the password", uint32(srkHandle))
	}
	return nil, failure(secret.ErrOpen, "this is not the TPM that sealed the key: "+
		"if the TPM was cleared or replaced, or the data moved to another machine, %s", resealRemedy)
}

func (c *conn) derivePrimary() (*primary, error) {
	response, err := tpm2.CreatePrimary{PrimaryHandle: tpm2.TPMRHOwner, InPublic: tpm2.New2B(tpm2.ECCSRKTemplate)}.Execute(c)
	if err != nil {
		return nil, err
	}
	return newPrimary(response.ObjectHandle, response.OutPublic)
}

// readPersistentPrimary returns nil if the TPM has no suitable key at srkHandle.
func (c *conn) readPersistentPrimary() (*primary, error) {
	response, err := tpm2.ReadPublic{ObjectHandle: srkHandle}.Execute(c)
	if errors.Is(err, tpm2.TPMRCHandle) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	p, err := newPrimary(srkHandle, response.OutPublic)
	if err != nil {
		return nil, err
	}

	// Without noDA, the TPM counts each power cut as a wrong password, and locks the key after a few.
	a := p.public.ObjectAttributes
	isSuitable := a.NoDA && a.FixedTPM && a.Restricted && a.Decrypt && a.UserWithAuth
	if !isSuitable {
		return nil, nil
	}
	return p, nil
}

// newPrimary computes the name itself. A forged response could pair the expected name with an attacker's public key,
// which would let the attacker decrypt our sessions.
func newPrimary(handle tpm2.TPMHandle, area tpm2.TPM2BPublic) (*primary, error) {
	public, err := area.Contents()
	if err != nil {
		return nil, err
	}
	name, err := tpm2.ObjectName(public)
	if err != nil {
		return nil, err
	}
	return &primary{handle, *public, *name}, nil
}

// salt makes a session's key known only to this process and the TPM that has the primary key.
func (p *primary) salt() tpm2.AuthOption { return tpm2.Salted(p.handle, p.public) }

// asParent authorizes one command with the key, and encrypts the first parameter of the command and of its response.
func (p *primary) asParent() tpm2.AuthHandle {
	session := tpm2.HMAC(tpm2.TPMAlgSHA256, nonceSize, p.salt(), tpm2.AESEncryption(aesBits, tpm2.EncryptInOut))
	return tpm2.AuthHandle{Handle: p.handle, Name: p.name, Auth: session}
}
