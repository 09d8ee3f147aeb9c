package httpapi_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/server/httpapi"
)

// In these tests, strangers and key holders have the same address.

const (
	rootAttemptPath = "sys/generate-root/attempt"
	rootUpdatePath  = "sys/generate-root/update"
)

func nonceOf(t *testing.T, response string) string {
	t.Helper()
	var st rekeyReply
	if err := json.Unmarshal([]byte(response), &st); err != nil {
		t.Fatal(err)
	}
	return st.Nonce
}

// wantHiddenNonce checks that a stranger learns nonce from neither a status nor an error.
func wantHiddenNonce(p *peer, statusPath, updatePath, nonce string) {
	p.t.Helper()
	seen := p.want(200, `"started":true`, "GET", statusPath, "", "")
	seen += p.want(200, `"started":true`, "GET", statusPath, "hvs.expired", "")
	for _, guess := range []string{"", "guess"} {
		seen += p.want(400, "nonce", "PUT", updatePath, "", shareBody(strings.Repeat("ab", 33), guess))
	}

	if strings.Contains(seen, nonce) {
		p.t.Errorf("a stranger learns the nonce: %s", seen)
	}
}

func TestStrangersCannotSpoilRootGeneration(t *testing.T) {
	t.Parallel()
	peers, shares, root := three(t)
	_, p := standby(t, peers)

	for _, token := range []string{"", "hvs.expired", root} {
		theirs := reply[sys.RootStatus](p, "PUT", rootAttemptPath, "").Nonce
		p.want(200, `"nonce":""`, "GET", rootAttemptPath, token, "")

		nonce := nonceOf(t, p.want(200, "", "PUT", rootAttemptPath, token, ""))
		wantHiddenNonce(p, rootAttemptPath, rootUpdatePath, nonce)
		give(peers, rootUpdatePath, nonce, shares[:2])

		p.want(200, "", "PUT", rootAttemptPath, "", "")
		p.want(403, "", "DELETE", rootAttemptPath, "", "")
		p.want(200, `"progress":1`, "PUT", rootUpdatePath, "", shareBody(strings.Repeat("ab", 33), theirs))
		p.want(200, `"progress":2`, "PUT", rootUpdatePath, "", shareBody(shares[4], theirs))
		p.want(200, `"complete":true`, "PUT", rootUpdatePath, "", shareBody(shares[2], nonce))
		p.want(200, `"started":false`, "GET", rootAttemptPath, "", "")
	}

	for want, keys := range map[string][]string{
		"too few":              shares[:2],
		"already been entered": {shares[0], shares[0], shares[0]},
		"do not open":          {shares[0], shares[1], strings.Repeat("ab", 32) + shares[2][64:]},
	} {
		p.want(400, want, "PUT", rootAttemptPath, "", `{"keys":["`+strings.Join(keys, `","`)+`"]}`)
	}
}

func TestRootGenerationInOneRequestSurvivesAFlood(t *testing.T) {
	t.Parallel()
	s := alone(t, httpapi.Config{Public: httpapi.Public{GenerateRoot: true}}, hclog.NewNullLogger())
	nonce := nonceOf(t, s.want(200, "", "PUT", rootAttemptPath, "", "").Body.String())
	s.want(200, "", "PUT", rootAttemptPath, s.root, "")
	for range 4100 {
		s.ask("PUT", rootAttemptPath, "", "")
	}

	s.want(400, "-all-keys", "PUT", rootUpdatePath, "", shareBody(s.share, nonce))
	s.want(200, `"complete":true`, "PUT", rootAttemptPath, "", fmt.Sprintf(`{"keys":[%q]}`, s.share))
}

func TestStrangersCannotSpoilCeremoniesOfTokenHolders(t *testing.T) {
	t.Parallel()
	h := newHolders(t, 1, keyShares)
	p := h.peers[0]
	run := func(startPath, updatePath, body string) rekeyReply {
		p.want(200, "", "PUT", startPath, "", body)
		p.want(200, `"nonce":""`, "GET", startPath, h.root, "")

		nonce := nonceOf(t, p.want(200, "", "PUT", startPath, h.root, body))
		p.want(200, nonce, "GET", startPath, h.root, "")
		p.want(400, "already in progress", "PUT", startPath, "", body)
		wantHiddenNonce(p, startPath, updatePath, nonce)

		result := give(h.peers, updatePath, nonce, h.shares[:3])
		if !result.Complete {
			t.Fatalf("%s: %+v", updatePath, result)
		}
		return result
	}

	h.reload(newStaticSeal(t, "a"), keyShares)
	run(applyPath, approvePath, "")

	result := run("sys/rekey/init", "sys/rekey/update", `{"secret_shares":1,"secret_threshold":1,"require_verification":true}`)
	wantHiddenNonce(p, "sys/rekey/init", "sys/rekey/update", result.VerificationNonce)
	wantHiddenNonce(p, "sys/rekey/verify", "sys/rekey/verify", result.VerificationNonce)
	p.want(200, `"complete":true`, "PUT", "sys/rekey/verify", "", shareBody(result.Keys[0], result.VerificationNonce))
}
