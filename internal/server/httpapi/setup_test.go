package httpapi_test

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A node that cannot join yet keeps its key shares. The client repeats only the last one, as it does by itself.
func TestSharesOutliveAnOutage(t *testing.T) {
	t.Parallel()
	peers := cluster(t, 2)
	shares, root := peers[0].initialize()
	peers[0].unseal(shares)
	for i, share := range shares[:2] {
		peers[1].want(200, []string{`"progress":1`, `"progress":2`}[i], "PUT", "sys/unseal", "", `{"key":"`+share+`"}`)
	}
	peers[0].stop()
	last := `{"key":"` + shares[2] + `"}`
	peers[1].want(503, "does not respond", "PUT", "sys/unseal", "", last)
	peers[1].want(200, `"progress":2`, "GET", "sys/seal-status", "", "")
	peers[0].start()
	peers[0].unseal(shares)
	peers[1].want(200, `"sealed":false`, "PUT", "sys/unseal", "", last)
	poll.Until(t, "two voters", func() bool { return voters(peers[0], root) == 2 })

	// A wrong share is an error once there are enough.
	peers[1].want(204, "", "PUT", "sys/seal", root, "")
	wrong := "AA" + shares[0][2:]
	for _, share := range []string{wrong, shares[1]} {
		peers[1].want(200, `"sealed":true`, "PUT", "sys/unseal", "", `{"key":"`+share+`"}`)
	}
	peers[1].want(400, "at least one of these 3 keys is wrong", "PUT", "sys/unseal", "", last)
	peers[1].want(200, `"progress":0`, "GET", "sys/seal-status", "", "")
}

// Anybody may give key shares. Wrong ones, and resets, from another address keep nobody from
// unsealing a member, nor a node that joins.
func TestWrongSharesHoldNobodyUp(t *testing.T) {
	t.Parallel()
	peers := cluster(t, 2)
	shares, root := peers[0].initialize()
	from := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 9)}
	stranger := &http.Client{Transport: &http.Transport{DialContext: (&net.Dialer{LocalAddr: from}).DialContext}}
	defer stranger.CloseIdleConnections()
	disturb := func(p *peer) {
		t.Helper()
		for i := range 100 {
			wrong := append([]byte(strings.Repeat("x", 31)), byte(i), byte(i+1))
			body := fmt.Sprintf(`{"key":%q}`, base64.StdEncoding.EncodeToString(wrong))
			if i%10 == 9 {
				body = `{"reset":true}`
			}
			resp, err := stranger.Post(p.api.URL+"/v1/sys/unseal", "application/json", strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			io.Copy(io.Discard, resp.Body)
			resp.Body.Close()
		}
	}
	unseal := func(p *peer) {
		t.Helper()
		mistyped, _ := hex.DecodeString(shares[1])
		mistyped[0] ^= 1
		for _, share := range []string{shares[0], hex.EncodeToString(mistyped), shares[1], shares[2]} {
			p.call("PUT", "sys/unseal", "", `{"key":"`+share+`"}`) // it may complete a collection of wrong ones
			disturb(p)
		}
		p.want(200, `"sealed":false`, "GET", "sys/seal-status", "", "")
	}
	unseal(peers[0])
	unseal(peers[1])
	poll.Until(t, "two voters", func() bool { return voters(peers[0], root) == 2 })
}

// A listener may leave key shares to another one, and says where they go.
func TestAListenerWithoutKeyShares(t *testing.T) {
	t.Parallel()
	p := cluster(t, 1)[0]
	closed := httpapi.New(p.node, httpapi.Config{MaxBody: 1 << 20, MaxDuration: 30 * time.Second, NoSetup: true}, p.config.Logger)
	for _, test := range []struct {
		method, path string
		code         int
	}{{"PUT", "sys/unseal", 403}, {"POST", "sys/unseal", 403}, {"PUT", "sys/init", 403}, {"GET", "sys/init", 200}, {"GET", "sys/seal-status", 200}} {
		answer := httptest.NewRecorder()
		closed.ServeHTTP(answer, httptest.NewRequest(test.method, "/v1/"+test.path, strings.NewReader(`{"key":"x","secret_shares":1,"secret_threshold":1}`)))
		if answer.Code != test.code || test.code == 403 && !strings.Contains(answer.Body.String(), "use another listener") {
			t.Errorf("%s %s: %d %s", test.method, test.path, answer.Code, answer.Body)
		}
	}
}
