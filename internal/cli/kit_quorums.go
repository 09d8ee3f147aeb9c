package cli

import (
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"slices"
)

// candidateQuorums returns each run of threshold different shares. Only the server can tell which are current, and
// people append to a kit, so the last run comes first.
func candidateQuorums(shares []string, threshold int) (quorums [][]string) {
	var distinct []string
	for i, share := range shares {
		isRepeatedLater := slices.ContainsFunc(shares[i+1:], func(other string) bool { return sameShare(share, other) })
		if !isRepeatedLater {
			distinct = append(distinct, share)
		}
	}

	for end := len(distinct); end >= max(threshold, 1); end-- {
		quorums = append(quorums, distinct[end-threshold:end])
	}
	return quorums
}

// sameShare ignores the encoding, because a rekey's JSON output has each share in both.
func sameShare(a, b string) bool {
	decoded := decodeKitShare(a)
	if decoded == nil {
		return a == b
	}
	return subtle.ConstantTimeCompare(decoded, decodeKitShare(b)) == 1
}

// decodeKitShare returns nil unless the share is in hexadecimal or base64.
func decodeKitShare(share string) []byte {
	if decoded, err := hex.DecodeString(share); err == nil {
		return decoded
	}
	if decoded, err := base64.StdEncoding.DecodeString(share); err == nil {
		return decoded
	}
	return nil
}
