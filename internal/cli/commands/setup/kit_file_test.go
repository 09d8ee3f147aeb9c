package setup

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
)

// releasedKit has the layout of the first release that wrote kits.
func releasedKit(keys string) string {
	return `---
# STRONGROOM RECOVERY KIT
#     --set server.image.digest=sha256:` + strings.Repeat("d", 64) + `
kind: Namespace
---
kind: Secret
stringData:
  BACKUP_URL: "s3://b"
  UNSEAL_KEY: "` + strings.Repeat("e", 64) + `"

# Written on 2026-01-02. After a rekey or a new password, edit it by hand.
` + keys
}

func TestKitAsKeyFile(t *testing.T) {
	a, b := strings.Repeat("a", 66), strings.Repeat("B", 44)
	full := releasedKit("# Password of the user admin: " + strings.Repeat("P", 44) + "\n# Key shares, of which you need any three:\n#   1: " + a + "\n#   2: " + b + "\n")
	bare := releasedKit("# Password of the user admin: (unchanged: write it here)\n# Key shares: (unchanged: write them here)\n")

	for name, text := range map[string]string{
		"untouched":       full,
		"repeated":        full + full,
		"rerun":           full + bare,
		"rekeyed":         strings.ReplaceAll(full, a, strings.Repeat("c", 66)) + full,
		"from a terminal": strings.ReplaceAll("Waiting...\n"+full+"\x1b[33mChecking...\n", "\n", "\r\n"),
		"with messages":   full + cli.MessagePrefix + "request " + strings.Repeat("R", 44),
		"appended value":  full + "  TOKEN: " + strings.Repeat("T", 44),
		"on one line":     releasedKit("# Key shares: " + a + ", " + b),
		"pasted":          bare + "# Unseal Key 1: " + a + "\nUnseal Key 2: " + b,
	} {
		if got, err := keyshare.Parse(text, "on stdin"); err != nil || !slices.Equal(got, []string{a, b}) {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}

	if _, err := keyshare.Parse(bare, "on stdin"); err == nil || !strings.Contains(err.Error(), "no key shares") {
		t.Errorf("a kit without shares: %v", err)
	}
}

func TestKitProblems(t *testing.T) {
	kit := releasedKit("")
	current := recoveryKit{secret: map[string]string{"BACKUP_URL": "s3://b", "UNSEAL_KEY": strings.Repeat("e", 64)}}
	edited := strings.Replace(kit, "s3://b", "s3://c", 1)

	for text, want := range map[string]string{
		kit:                  "[]",
		edited + kit:         "overrides the others.]",
		kit + edited:         "BACKUP_URL differs",
		kit + "  EXTRA: x":   "has EXTRA",
		kit + "  NUMBER: 1":  "not a valid manifest",
		"Waiting...\n" + kit: "not a valid manifest",
		"kind: Namespace\n":  "no Secret",
	} {
		if got := fmt.Sprint(kitFile(text).problems(current)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q for:\n%s", got, want, text)
		}
	}

	current.secret[kitCAKey] = "new"
	if got := fmt.Sprint(kitFile(kit + "  TLS_CA: old").problems(current)); !strings.Contains(got, "a rewrite drops it") {
		t.Errorf("a kit with another CA: %s", got)
	}
}

// A rewritten kit must be current, and keep the old file's keys.
func FuzzRewriteKit(f *testing.F) {
	f.Add(releasedKit("# Password of the user admin: a b\n# Key shares: " + strings.Repeat("a", 66)))
	f.Add("\x1b[31m\r---\u2028a\u0085b\xff")

	f.Fuzz(func(t *testing.T, text string) {
		current := recoveryKit{header: "kind: Secret", secret: map[string]string{"BACKUP_URL": strings.ToValidUTF8(text, "")}}
		kitFile(text).problems(current)
		current.KitKeys = kitFile(text).keys(current)

		var file strings.Builder
		fmt.Fprint(&cli.CommentWriter{Out: &file}, text)
		file.WriteString(current.render())
		fmt.Fprint(&cli.CommentWriter{Out: &file}, text)

		if problems := kitFile(file.String()).problems(current); problems != nil {
			t.Errorf("%q in:\n%s", problems, &file)
		}
		if keys, _ := keyshare.ParseKitKeys(file.String()); keys.Password != current.Password || !slices.Equal(keys.Shares, current.Shares) {
			t.Errorf("got %v from:\n%s", keys, &file)
		}
	})
}
