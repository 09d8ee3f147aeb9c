package diagnose

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestEverySealIsChecked(t *testing.T) {
	enterTempDir(t)
	writeFile(t, "good.key", strings.Repeat("k", 32))
	sealed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, `{"errors":["Vault is sealed"]}`)
	}))
	defer sealed.Close()
	code, out := diagnose(t, "storage \"inmem\" {}\n"+listener(freeport.Addr(t), "")+fmt.Sprintf(`
enable_multiseal = true
seal "static" { name = "good" current_key_id = "1" current_key = "file://good.key" }
seal "static" { name = "lost" current_key_id = "2" current_key = "file://lost.key" }
seal "transit" { address = %[1]q mount_path = "transit" key_name = "k" token = "t" }
seal "transit" { name = "old" disabled = true address = %[1]q mount_path = "transit" key_name = "k" token = "t" }
seal "shamir" {}
`, sealed.URL))
	wantLines(t, out, `[ success ] seal "static" named "good": it encrypts and decrypts`,
		`[ failure ] seal "static" named "lost": the seal's settings cannot be used: current_key: open lost.key`,
		`[ failure ] seal "transit": seal: transit: decrypt: the seal is unreachable`, "depends on its other seals",
		`[ warning ] seal "transit" named "old"`, `[ success ] seal "shamir": key holders can unseal`)
	if code != exitFailure {
		t.Errorf("exit code %d", code)
	}
}

func TestSeveralSealsMatchAPeerOfTypeMultiseal(t *testing.T) {
	c := &server.Config{Seals: sealconfig.Stanzas{{Type: "peer"}, {Type: "static"}, {Type: "transit", Disabled: true}}}
	if got := sealType(c); got != "static" {
		t.Errorf("one enabled seal: %s", got)
	}
	c.Seals = append(c.Seals, sealconfig.Stanza{Type: "shamir"})
	if got := sealType(c); got != "multiseal" {
		t.Errorf("two enabled seals: %s", got)
	}
}
