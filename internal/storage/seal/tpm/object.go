package tpm

import (
	"errors"
	"fmt"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

const (
	nonceSize = 16
	aesBits   = 128 // the size that every TPM has

	resealRemedy = "unseal this node with key shares or another seal; the node then seals the key to the TPM again"
)

// seal creates a sealed data object that holds key.
func (c *conn) seal(key []byte, list []uint8) (*blob, error) {
	pcrs, err := c.readMeasuredPCRs(list)
	if err != nil {
		return nil, err
	}

	parent, err := c.loadPrimary(nil)
	if err != nil {
		return nil, err
	}

	// The object has no password to guess. Without noDA, the TPM would count each power cut as a wrong password.
	template := tpm2.TPMTPublic{
		Type:    tpm2.TPMAlgKeyedHash,
		NameAlg: tpm2.TPMAlgSHA256,
		ObjectAttributes: tpm2.TPMAObject{
			FixedTPM:        true,
			FixedParent:     true,
			NoDA:            true,
			AdminWithPolicy: true,
			UserWithAuth:    len(pcrs) == 0,
		},
	}
	if len(pcrs) > 0 {
		template.AuthPolicy.Buffer = policyDigest(pcrs)
	}

	sensitive := &tpm2.TPMSSensitiveCreate{Data: tpm2.NewTPMUSensitiveCreate(&tpm2.TPM2BSensitiveData{Buffer: key})}
	response, err := tpm2.Create{
		ParentHandle: parent.asParent(),
		InSensitive:  tpm2.TPM2BSensitiveCreate{Sensitive: sensitive},
		InPublic:     tpm2.New2B(template),
	}.Execute(c)
	if err != nil {
		return nil, fmt.Errorf("seal the key: %w", err)
	}
	return &blob{primary: parent.name.Buffer, public: response.OutPublic.Bytes(), private: response.OutPrivate.Buffer, pcrs: pcrs}, nil
}

// unseal loads the object and returns the key in it.
func (c *conn) unseal(b *blob) ([]byte, error) {
	parent, err := c.loadPrimary(b.primary)
	if err != nil {
		return nil, err
	}

	object, err := tpm2.Load{
		ParentHandle: parent.asParent(),
		InPrivate:    tpm2.TPM2BPrivate{Buffer: b.private},
		InPublic:     tpm2.BytesAs2B[tpm2.TPMTPublic](b.public),
	}.Execute(c)
	if errors.Is(err, tpm2.TPMRCIntegrity) {
		return nil, failure(secret.ErrOpen, "the TPM reports that the sealed key was altered: %s", resealRemedy)
	}
	if err != nil {
		return nil, fmt.Errorf("load the sealed key: %w", err)
	}

	for {
		response, err := tpm2.Unseal{
			ItemHandle: tpm2.AuthHandle{Handle: object.ObjectHandle, Name: object.Name, Auth: unsealSession(parent, b.pcrs)},
		}.Execute(c)
		if err == nil {
			return response.OutData.Buffer, nil
		}

		policyFailed := errors.Is(err, tpm2.TPMRCValue) || errors.Is(err, tpm2.TPMRCPolicyFail)
		switch {
		case errors.Is(err, tpm2.TPMRCPCRChanged):
			// Some PCR, maybe not one of ours, was extended between the policy and the command. IMA does that all the time.
			continue
		case len(b.pcrs) > 0 && policyFailed:
			return nil, c.changedPCRsError(b.pcrs)
		default:
			return nil, fmt.Errorf("unseal the key: %w", err)
		}
	}
}

// unsealSession authorizes one TPM2_Unseal and encrypts its response. The command has no parameter to encrypt.
func unsealSession(parent *primary, pcrs []pcr) tpm2.Session {
	options := []tpm2.AuthOption{parent.salt(), tpm2.AESEncryption(aesBits, tpm2.EncryptOut)}
	if len(pcrs) == 0 {
		return tpm2.HMAC(tpm2.TPMAlgSHA256, nonceSize, options...)
	}

	return tpm2.Policy(tpm2.TPMAlgSHA256, nonceSize, func(t transport.TPM, session tpm2.TPMISHPolicy, _ tpm2.TPM2BNonce) error {
		_, err := tpm2.PolicyPCR{
			PolicySession: session,
			PcrDigest:     tpm2.TPM2BDigest{Buffer: valuesDigest(pcrs)},
			Pcrs:          selection(indexes(pcrs)...),
		}.Execute(t)
		return err
	}, options...)
}
