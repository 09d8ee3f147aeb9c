package cli

import (
	"strings"
	"testing"
)

func TestCheckKitSaysWhatItDidNotTest(t *testing.T) {
	const password = "# " + PasswordLabel + " secret\n"
	shares := "# Key shares:\n# " + strings.Repeat("a", 66) + "\n"
	earlierRelease := ClientOf(t, map[string]string{"sys/seal-status": `{"t":1,"n":1}`})

	for _, c := range []struct {
		kit, want string
		code      int
	}{
		{password + shares, "password was not tested", 0},
		{password + shares, "shares were not tested", 0},
		{password, "No key shares were tested", 0},
		{shares, "No password was tested", 0},
		{"# " + PasswordLabel + " " + UnknownPassword, "neither", 1},
	} {
		var out strings.Builder
		s := clusterSetup{Call: &Call{}, client: earlierRelease, file: kitFile(c.kit)}
		s.IO = IO{Stdout: &out, Stderr: &out}

		code := Report(s.IO, s.testKitKeys(t.Context()))
		if code != c.code || !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), "work") {
			t.Errorf("%+v: got %d, %s", c, code, &out)
		}
	}
}
