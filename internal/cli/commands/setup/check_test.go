package setup

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestCheckKitSaysWhatItDidNotTest(t *testing.T) {
	const password = "# " + keyshare.PasswordLabel + " secret\n"
	shares := "# Key shares:\n# " + strings.Repeat("a", 66) + "\n"
	client := clitest.ClientOf(t, map[string]string{
		"sys/seal-status":             `{"t":1,"n":1}`,
		"sys/generate-root/check":     `{"valid":true}`,
		adminUser + "/check-password": `{"data":{"valid":true}}`,
	})

	for _, c := range []struct {
		kit, want string
		code      int
	}{
		{password, "No key shares were tested", 0},
		{shares, "No password was tested", 0},
		{"# " + keyshare.PasswordLabel + " " + keyshare.UnknownPassword, "neither", 1},
	} {
		var out strings.Builder
		s := clusterSetup{Call: &cli.Call{}, client: client, file: kitFile(c.kit)}
		s.IO = cli.IO{Stdout: &out, Stderr: &out}

		code := cli.Report(s.IO, s.testKitKeys(t.Context()))
		if code != c.code || !strings.Contains(out.String(), c.want) {
			t.Errorf("%+v: got %d, %s", c, code, &out)
		}
	}
}
