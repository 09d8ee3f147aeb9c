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
func wantHiddenNonce(p *peer, nonce string) {
	p.t.Helper()
	seen := p.want(200, `"started":true`, "GET", rootAttemptPath, "", "")
	seen += p.want(200, `"started":true`, "GET", rootAttemptPath, "hvs.expired", "")
	for _, guess := range []string{"", "guess"} {
		seen += p.want(400, "nonce", "PUT", rootUpdatePath, "", shareBody(strings.Repeat("ab", 33), guess))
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
		nonce := nonceOf(t, p.want(200, "", "PUT", rootAttemptPath, token, ""))
		p.want(200, `"nonce":""`, "GET", rootAttemptPath, "", "")
		wantHiddenNonce(p, nonce)
		give(peers, rootUpdatePath, nonce, shares[:2])

		p.want(200, "", "PUT", rootAttemptPath, "", "")
		p.want(403, "", "DELETE", rootAttemptPath, "", "")
		p.want(200, `"progress":1`, "PUT", rootUpdatePath, "", shareBody(strings.Repeat("ab", 33), theirs))
		p.want(200, `"progress":2`, "PUT", rootUpdatePath, "", shareBody(shares[4], theirs))
		p.want(200, `"complete":true`, "PUT", rootUpdatePath, "", shareBody(shares[2], nonce))
		p.want(200, `"started":false`, "GET", rootAttemptPath, "", "")
	}

	// The only attempt takes shares with the status's nonce too, but those spoil no others.
	for _, token := range []string{"", root} {
		nonce := nonceOf(t, p.want(200, "", "PUT", rootAttemptPath, token, ""))
		public := nonceOf(t, p.want(200, "", "GET", rootAttemptPath, "", ""))
		wantHiddenNonce(p, nonce)
		wrong := strings.Repeat("ab", 32)

		p.want(200, public, "PUT", rootUpdatePath, "", shareBody(wrong+shares[0][64:], public))
		p.want(200, `"progress":2`, "PUT", rootUpdatePath, "", shareBody(shares[0], nonce))
		p.want(200, `"progress":2`, "PUT", rootUpdatePath, "", shareBody(shares[1], nonce))
		p.want(400, "discarded", "PUT", rootUpdatePath, "", shareBody(wrong+shares[2][64:], public))
		p.want(200, `"complete":true`, "PUT", rootUpdatePath, "", shareBody(shares[2], public))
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
