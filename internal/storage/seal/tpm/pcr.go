package tpm

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

const (
	pcrCount = 24
	// Any process can reset these two, and then extend them to the value that it needs.
	debugPCR, applicationPCR = 16, 23
)

// pcr is a register of the SHA-256 bank and its value.
type pcr struct {
	index uint8
	value [sha256.Size]byte
}

// parsePCRs returns the indexes in a list such as "0,2,7", sorted and without duplicates.
func parsePCRs(list string) ([]uint8, error) {
	if list == "" {
		return nil, nil
	}

	var pcrs []uint8
	for field := range strings.SplitSeq(list, ",") {
		index, err := strconv.ParseUint(strings.TrimSpace(field), 10, 8)
		switch {
		case err != nil || index >= pcrCount:
			return nil, fmt.Errorf(`pcrs: %q is not a list of numbers from 0 to 23, such as "7" or "0,2,7"`, list)
		case index == debugPCR || index == applicationPCR:
			return nil, fmt.Errorf("pcrs: PCR %d provides no protection, because any process can reset it: remove it from the list", index)
		}
		pcrs = append(pcrs, uint8(index))
	}

	slices.Sort(pcrs)
	return slices.Compact(pcrs), nil
}

func formatPCRs(pcrs []uint8) string {
	fields := make([]string, len(pcrs))
	for i, index := range pcrs {
		fields[i] = strconv.Itoa(int(index))
	}
	return strings.Join(fields, ",")
}

func indexes(pcrs []pcr) (list []uint8) {
	for _, p := range pcrs {
		list = append(list, p.index)
	}
	return list
}

func selection(pcrs ...uint8) tpm2.TPMLPCRSelection {
	bits := make([]byte, pcrCount/8)
	for _, index := range pcrs {
		bits[index/8] |= 1 << (index % 8)
	}
	return tpm2.TPMLPCRSelection{PCRSelections: []tpm2.TPMSPCRSelection{{Hash: tpm2.TPMAlgSHA256, PCRSelect: bits}}}
}

// valuesDigest is the pcrDigest of TPM2_PolicyPCR.
func valuesDigest(pcrs []pcr) []byte {
	h := sha256.New()
	for _, p := range pcrs {
		h.Write(p.value[:])
	}
	return h.Sum(nil)
}

// policyDigest is the digest of a policy session after TPM2_PolicyPCR. It is computed here, not in a trial session,
// because a TPM silently drops the PCRs that it lacks from a selection.
func policyDigest(pcrs []pcr) []byte {
	command := binary.BigEndian.AppendUint32(nil, uint32(tpm2.TPMCCPolicyPCR))
	initial := make([]byte, sha256.Size)
	selected := tpm2.Marshal(selection(indexes(pcrs)...))
	digest := sha256.Sum256(slices.Concat(initial, command, selected, valuesDigest(pcrs)))
	return digest[:]
}

func (c *conn) readPCR(index uint8) (pcr, error) {
	response, err := tpm2.PCRRead{PCRSelectionIn: selection(index)}.Execute(c)
	if err != nil {
		return pcr{}, fmt.Errorf("read PCR %d: %w", index, err)
	}

	digests := response.PCRValues.Digests
	if len(digests) == 0 {
		return pcr{}, failure(seal.ErrRefused, "the TPM has no PCR %d in its SHA-256 bank: "+
			"enable that bank in the firmware's settings, or remove the pcrs setting", index)
	}
	if len(digests) != 1 || len(digests[0].Buffer) != sha256.Size {
		return pcr{}, fmt.Errorf("the TPM did not return exactly one SHA-256 digest for PCR %d", index)
	}
	return pcr{index, [sha256.Size]byte(digests[0].Buffer)}, nil
}

// readMeasuredPCRs rejects a PCR that still has its initial value, which any other system would reproduce.
func (c *conn) readMeasuredPCRs(list []uint8) (pcrs []pcr, err error) {
	for _, index := range list {
		p, err := c.readPCR(index)
		if err != nil {
			return nil, err
		}

		allZeros := p.value == [sha256.Size]byte{}
		allOnes := bytes.Equal(p.value[:], bytes.Repeat([]byte{0xff}, sha256.Size))
		if allZeros || allOnes {
			return nil, failure(seal.ErrRefused, "nothing was measured into PCR %d, so this PCR provides no protection: "+
				"enable measured boot, or remove the PCR from the pcrs setting", index)
		}
		pcrs = append(pcrs, p)
	}
	return pcrs, nil
}

// checkStable refuses a PCR that was extended while this process ran. The next boot would not reproduce its value,
// so a key sealed to it would pass every health check, and then fail after a power cut.
func checkStable(earlier, now []pcr) error {
	if changed := changedPCRs(earlier, now); len(changed) > 0 {
		return failure(seal.ErrRefused, "PCR %d changed while the server was running, "+
			"so the server does not seal the key to the new value: "+
			"find out what extends this PCR. If the PCR changes routinely, remove it from the pcrs setting", changed[0])
	}
	return nil
}

// changedPCRsError names the PCRs that no longer have the sealed values.
func (c *conn) changedPCRsError(sealed []pcr) error {
	var changed []uint8
	for _, want := range sealed {
		got, err := c.readPCR(want.index)
		if err != nil {
			return err
		}
		if got != want {
			changed = append(changed, want.index)
		}
	}

	if len(changed) == 0 {
		return fmt.Errorf("the TPM refuses to unseal the key, although it reports that PCR %s has not changed since the key was sealed",
			formatPCRs(indexes(sealed)))
	}
	return unapprovedBootError(changed)
}
