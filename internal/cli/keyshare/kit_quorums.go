package keyshare

import (
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"iter"
	"slices"
)

// maxGappedQuorums bounds the requests for quorums that skip shares. It allows any three of two lists of five.
const maxGappedQuorums = 200

// CandidateQuorums returns sets of threshold different shares, the likeliest first. Only the server can tell which are
// current, and people append to a kit, so the last run comes first. After the runs come sets that skip ever more shares.
func CandidateQuorums(shares []string, threshold int) (quorums [][]string) {
	var distinct []string
	for i, share := range shares {
		isRepeatedLater := slices.ContainsFunc(shares[i+1:], func(other string) bool { return SameShare(share, other) })
		if !isRepeatedLater {
			distinct = append(distinct, share)
		}
	}

	for end := len(distinct); end >= max(threshold, 1); end-- {
		quorums = append(quorums, distinct[end-threshold:end])
	}
	if threshold < 2 {
		return quorums
	}

	limit := len(quorums) + maxGappedQuorums
	for width := threshold + 1; width <= len(distinct); width++ {
		for end := len(distinct); end >= width; end-- {
			first, last := end-width, end-1
			for inner := range combinations(distinct[first+1:last], threshold-2) {
				if len(quorums) == limit {
					return quorums
				}
				quorums = append(quorums, slices.Concat([]string{distinct[first]}, inner, []string{distinct[last]}))
			}
		}
	}
	return quorums
}

// combinations yields each way to choose n of the items.
func combinations(items []string, n int) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		if n == 0 {
			yield(nil)
			return
		}

		for i := range len(items) - n + 1 {
			for rest := range combinations(items[i+1:], n-1) {
				if !yield(append([]string{items[i]}, rest...)) {
					return
				}
			}
		}
	}
}

// SameShare ignores the encoding, because a rekey's JSON output has each share in both.
func SameShare(a, b string) bool {
	decoded := DecodeKitShare(a)
	if decoded == nil {
		return a == b
	}
	return subtle.ConstantTimeCompare(decoded, DecodeKitShare(b)) == 1
}

// DecodeKitShare returns nil unless the share is in hexadecimal or base64.
func DecodeKitShare(share string) []byte {
	if decoded, err := hex.DecodeString(share); err == nil {
		return decoded
	}
	if decoded, err := base64.StdEncoding.DecodeString(share); err == nil {
		return decoded
	}
	return nil
}
