package tpm

import (
	"bytes"
	"crypto/sha256"

	"golang.org/x/crypto/cryptobyte"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

const blobVersion = 1

// blob is the stored format. The TPM authenticates the object, so the checksum only distinguishes a damaged file from a changed TPM.
type blob struct {
	primary []byte // the name of the primary key, which is the object's parent and salts the sessions
	public  []byte // the sealed object's TPMT_PUBLIC
	private []byte // the contents of its TPM2B_PRIVATE
	pcrs    []pcr  // in ascending order
}

func (b *blob) encode() ([]byte, error) {
	var out cryptobyte.Builder
	out.AddUint8(blobVersion)
	for _, field := range [][]byte{b.primary, b.public, b.private} {
		out.AddUint16LengthPrefixed(func(out *cryptobyte.Builder) { out.AddBytes(field) })
	}
	for _, p := range b.pcrs {
		out.AddUint8(p.index)
		out.AddBytes(p.value[:])
	}

	body, err := out.Bytes()
	sum := sha256.Sum256(body)
	return append(body, sum[:]...), err
}

func decodeBlob(data []byte) (*blob, error) {
	damaged := failure(secret.ErrOpen, "the key that the TPM sealed is damaged: %s", resealRemedy)
	if len(data) < sha256.Size {
		return nil, damaged
	}
	in := cryptobyte.String(data[:len(data)-sha256.Size])
	if sum := sha256.Sum256(in); !bytes.HasSuffix(data, sum[:]) {
		return nil, damaged
	}

	var version uint8
	if !in.ReadUint8(&version) || version != blobVersion {
		return nil, damaged
	}

	var b blob
	for _, field := range []*[]byte{&b.primary, &b.public, &b.private} {
		ok := in.ReadUint16LengthPrefixed((*cryptobyte.String)(field))
		if !ok || len(*field) == 0 || len(*field) > maxResponse/4 {
			return nil, damaged
		}
	}

	for !in.Empty() {
		var p pcr
		if !in.ReadUint8(&p.index) || !in.CopyBytes(p.value[:]) {
			return nil, damaged
		}
		isAscending := len(b.pcrs) == 0 || p.index > b.pcrs[len(b.pcrs)-1].index
		if p.index >= pcrCount || !isAscending {
			return nil, damaged
		}
		b.pcrs = append(b.pcrs, p)
	}
	return &b, nil
}
