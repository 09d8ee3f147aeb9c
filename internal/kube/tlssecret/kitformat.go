package tlssecret

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A recovery kit may be typed from paper, so it has only what determines a CA, not the certificate:
//
//	NAMESPACE/SECRET:CREATED:EXPIRES:KEY:CHECKSUM
//
// Times are Unix seconds. KEY is the P-256 scalar, and CHECKSUM the CRC-32 of all before its colon. Commas separate CAs, oldest first.
var kitEntry = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(([a-z0-9./-]+):(\d{1,11}):(\d{1,11}):([0-9a-f]{64})):([0-9a-f]{8})$`)
})

var errKitTypo = errors.New("TLS_CA in the recovery kit has a typo")

func checksum(text string) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text)))
}

// encodeKit omits a CA that it could not recreate, such as one that the owner put into the Secret.
func encodeKit(authorities []*authority) string {
	var entries []string
	for _, a := range authorities {
		key, err := a.key.Bytes()
		if err != nil {
			continue
		}

		name, _, _ := strings.Cut(a.cert.Subject.CommonName, " ")
		fields := fmt.Sprintf("%s:%d:%d:%x", name, a.created().Unix(), a.cert.NotAfter.Unix(), key)
		entry := fields + ":" + checksum(fields)

		if copied, err := decodeKitEntry(entry); err == nil && copied.id() == a.id() {
			entries = append(entries, entry)
		}
	}
	return strings.Join(entries, ",")
}

// decodeKit ignores case and white space, which a printed line gains when it wraps.
func decodeKit(text string) (authorities []*authority, err error) {
	text = strings.ToLower(strings.Join(strings.Fields(text), ""))
	if text == "" {
		return nil, nil
	}

	for entry := range strings.SplitSeq(text, ",") {
		a, err := decodeKitEntry(entry)
		if err != nil {
			return nil, err
		}
		authorities = append(authorities, a)
	}
	return authorities, nil
}

// decodeKitEntry signs a new certificate with the old name and key. Clients with the old certificate accept what it issues.
func decodeKitEntry(entry string) (*authority, error) {
	match := kitEntry().FindStringSubmatch(entry)
	if match == nil {
		return nil, errKitTypo
	}
	fields, sum := match[1], match[6]
	if checksum(fields) != sum {
		return nil, errKitTypo
	}

	// The pattern has validated these.
	name := match[2]
	created, _ := strconv.ParseInt(match[3], 10, 64)
	expires, _ := strconv.ParseInt(match[4], 10, 64)
	scalar, _ := hex.DecodeString(match[5])

	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
	if err != nil {
		return nil, errKitTypo
	}
	return selfSign(name+" CA", key, time.Unix(created, 0), time.Unix(expires, 0))
}
