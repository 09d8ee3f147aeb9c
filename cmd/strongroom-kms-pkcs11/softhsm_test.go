//go:build services

package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/openbao/go-kms-wrapping/plugin/v2"
	wrapping "github.com/openbao/go-kms-wrapping/v2"
	"github.com/openbao/go-kms-wrapping/v2/aead"

	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/storage/seal/kmsplugin"
	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

const (
	softHSM = "/usr/lib/softhsm/libsofthsm2.so"
	userPIN = "user-pin-5821"
	binary  = "strongroom-kms-pkcs11"
)

// built is the directory with the plugin and faulty.so. The tests run without cgo, so they use the plugin as the server does.
var built string

// TestMain doubles as another KMS plugin: OpenBao's aead wrapper on OpenBao's plugin server, both unchanged.
func TestMain(m *testing.M) {
	if os.Getenv(plugin.HandshakeConfig.MagicCookieKey) != "" {
		plugin.Serve(&plugin.ServeOpts{WrapperFactoryFunc: func() wrapping.Wrapper { return aead.NewWrapper() }})
		return
	}
	os.Setenv("CGO_ENABLED", "0") // the server that these tests build is static, even under the race detector
	var err error
	if built, err = os.MkdirTemp("", "pkcs11"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(built)
	m.Run()
}

var build = sync.OnceValue(func() error {
	for name, file := range map[string]string{"gcc": "/usr/bin/gcc", "libc6-dev": "/usr/include/dlfcn.h", "softhsm2": softHSM, "opensc": "/usr/bin/pkcs11-tool"} {
		if err := apt.Install(name, "", func() bool { _, err := os.Stat(file); return err == nil }); err != nil {
			return err
		}
	}
	cmd := exec.Command("sh", "-ec", `CGO_ENABLED=1 go build -buildvcs=false -ldflags '-s -w' -o "$1/" .
gcc -shared -fPIC -DSOFTHSM="\"$2\"" -I "$(go list -m -f '{{.Dir}}' github.com/miekg/pkcs11)" -o "$1/faulty.so" testdata/faulty.c -ldl`, "sh", built, softHSM)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return gobuild.TrackSources()
})

// token is a SoftHSM token with the label "vault", in a directory of its own.
type token struct {
	t   *testing.T
	dir string
}

func newToken(t *testing.T) token {
	t.Helper()
	if err := build(); err != nil {
		t.Fatal(err)
	}
	k := token{t, t.TempDir()}
	k.check(os.Mkdir(k.path("tokens"), 0o700))
	k.write("softhsm2.conf", "directories.tokendir = "+k.path("tokens")+"\nlog.level = ERROR\n")
	k.initialize()
	return k
}

func (k token) initialize() {
	k.run("softhsm2-util", "--init-token", "--free", "--label", "vault", "--so-pin", "officer", "--pin", userPIN)
}

func (k token) check(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k token) path(name string) string { return filepath.Join(k.dir, name) }

func (k token) write(name, content string) {
	k.check(os.WriteFile(k.path(name), []byte(content), 0o600))
}

func (k token) env() []string {
	return []string{"SOFTHSM2_CONF=" + k.path("softhsm2.conf"), "FAULTS=" + k.dir}
}

func (k token) run(name string, args ...string) {
	k.t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Env = k.env()
	if out, err := cmd.CombinedOutput(); err != nil {
		k.t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

func (k token) tool(args string) {
	k.t.Helper()
	k.run("pkcs11-tool", append([]string{"--module", softHSM, "--token-label", "vault", "--login", "--pin", userPIN}, strings.Fields(args)...)...)
}

func (k token) generateAES(label string) { k.tool("--keygen --key-type aes:32 --label " + label) }

func (k token) deleteAES(label string) { k.tool("--delete-object --type secrkey --label " + label) }

// failures returns the token's count of wrong PINs.
func (k token) failures() int {
	content, _ := os.ReadFile(k.path("failures"))
	return len(content)
}

// seal returns a seal on the key "one" of this token, with some parameters changed.
func (k token) seal(changes map[string]string) *kmsplugin.Seal {
	return k.sealWithTimeout(changes, time.Minute)
}

func (k token) sealWithTimeout(changes map[string]string, timeout time.Duration) *kmsplugin.Seal {
	params := map[string]string{"lib": filepath.Join(built, "faulty.so"), "token_label": "vault", "pin": userPIN, "key_label": "one"}
	maps.Copy(params, changes)
	tempDir := socketdir.New(k.t)
	s := kmsplugin.New(kmsplugin.Config{Type: "pkcs11", Timeout: timeout, Public: []string{"lib", "key_label", "token_label"},
		Params: func() (map[string]string, error) { return params, nil },
		Command: func() (pluginhost.Command, error) {
			return pluginhost.Command{Path: filepath.Join(built, binary), Env: k.env(), TempDir: tempDir}, nil
		}})
	k.t.Cleanup(func() { s.Close() })
	return s
}
