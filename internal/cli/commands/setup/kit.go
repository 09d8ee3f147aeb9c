package setup

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// recoveryKit is a manifest of the Secret that the servers need. The steps and the keys for people are comments in it,
// so applying it does not send them to Kubernetes.
type recoveryKit struct {
	header string // from the chart: the steps, and the manifest up to the Secret's data
	secret map[string]string
	bucket bucket.Config
	keyshare.KitKeys
}

func readKitHeader(dir string) (string, error) {
	header, err := os.ReadFile(filepath.Join(dir, "config", "recovery-kit.yaml"))
	if err != nil {
		return "", cli.Usagef("Run this command in a server's pod, after installing the Helm chart with recommended=true: %w", err)
	}
	return string(header), nil
}

// readKit reads the mounted Secret. The server uses the pod's variables instead, so a kit that differs from them would be untested.
func readKit(dir string, getenv func(string) string) (kit recoveryKit, err error) {
	kit.header, err = readKitHeader(dir)
	if err != nil {
		return kit, err
	}

	kit.secret = map[string]string{}
	files, _ := filepath.Glob(filepath.Join(dir, "recovery", "[^.]*")) // Kubernetes' own files start with a dot
	if files == nil {
		return kit, cli.Usagef("The recovery Secret is missing, and no pod can restart without it. " +
			"Apply your recovery kit, or wait a minute if you just created the Secret")
	}
	for _, file := range files {
		value, err := os.ReadFile(file)
		if err != nil {
			return kit, cli.Usagef("Error reading the recovery Secret: %w", err)
		}
		if !utf8.Valid(value) {
			return kit, cli.Usagef("%s in the recovery Secret cannot be printed, because it is not text. Store a key in hexadecimal",
				filepath.Base(file))
		}
		kit.secret[filepath.Base(file)] = string(value)
	}

	for _, name := range []string{"BACKUP_URL", "AWS_ENDPOINT_URL", "AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"} {
		if kit.secret[name] != getenv(name) {
			return kit, cli.Usagef("The pod's %s differs from the recovery Secret's. Set it only in the Secret, and restart the pods "+
				"as \"vault operator doctor\" advises", name)
		}
	}

	kit.bucket, err = bucket.ParseURL(kit.secret["BACKUP_URL"])
	if err != nil {
		return kit, cli.Usagef("BACKUP_URL in the recovery Secret: %w", err)
	}
	return kit, kit.addCA(dir)
}

// clearData makes "kubectl apply" remove the keys that stringData lacks. It follows them, so that a truncated kit removes none.
const clearData = "data: null"

// render starts a line and a YAML document, because the kit may be appended to anything.
func (k recoveryKit) render() string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n---\n%s\nstringData:\n", strings.TrimSpace(k.header))
	for _, name := range cli.SortedKeys(k.secret) {
		fmt.Fprintf(&b, "  %s: %+q\n", name, k.secret[name])
	}
	b.WriteString(clearData + " # kubectl apply removes all other keys, except with --server-side\n")

	fmt.Fprintf(&b, "\n# Written on %s. After a rekey or a new password, edit it by hand.\n", time.Now().Format(time.DateOnly))
	fmt.Fprintf(&b, "# %s %s\n", keyshare.PasswordLabel, cmp.Or(k.Password, keyshare.UnknownPassword))

	switch {
	case k.Shares == nil:
		fmt.Fprintf(&b, "# %s: (unchanged: write them here)\n", keyshare.SharesLabel)
	case k.OtherThreshold:
		fmt.Fprintf(&b, "# %s:\n", keyshare.SharesLabel)
	default:
		fmt.Fprintf(&b, "# %s, of which you need any three:\n", keyshare.SharesLabel)
	}
	for i, share := range k.Shares {
		fmt.Fprintf(&b, "#   %d: %s\n", i+1, share)
	}

	return b.String() + doctor.KitEnd + "\n"
}
