package login

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func contextsVector(t testing.TB) string {
	content, err := os.ReadFile("../../../../docs/format/vectors/contexts.json")
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestContextFileFormat(t *testing.T) {
	const name, token = ".vault-contexts/contexts.json", "example-token-of-prod"
	vector := contextsVector(t)
	l := clitest.NewLaptop(t)
	l.Expect(0, "context use none")
	path := l.WriteFile(name, vector)

	l.ExpectToken("", token)
	l.Expect(0, "context use prod")
	if written, _ := os.ReadFile(path); string(written) != vector {
		t.Errorf("wrote %s", written)
	}
	if list := l.Expect(0, "context list -format=json", "team"); strings.Contains(list, token) {
		t.Error("the list has the token")
	}

	for _, damaged := range []string{
		"", "{}", `{"version":1}`, vector[:len(vector)-9], vector + vector,
		strings.Replace(vector, "ca_cert", "cacert", 1),
		strings.Replace(vector, "MII", "!", 1),
		strings.Replace(vector, `"prod"`, `"gone"`, 1),
		strings.Replace(vector, `"dev"`, `"$(dev)"`, 1),
		strings.Replace(vector, ": 1,", ": 2,", 1),
	} {
		l.WriteFile(name, damaged)
		l.Expect(1, "print token", path)
		l.Expect(1, "context use none", path)
		l.Expect(0, "print token -context=none")
		l.Expect(0, "version")
	}
}

func TestContextWritersLoseNothing(t *testing.T) {
	l := clitest.NewLaptop(t)
	var writers sync.WaitGroup
	for i := range 16 {
		writers.Go(func() { l.Expect(0, fmt.Sprint("context add -address=https://host c", i)) })
	}
	writers.Wait()

	if list := l.Expect(0, "context list"); strings.Count(list, "https://host") != 16 {
		t.Error(list)
	}
	for _, name := range []string{"", "contexts.json"} {
		info, err := os.Stat(filepath.Join(l.Env["HOME"], ".vault-contexts", name))
		if err != nil || info.Mode()&0o077 != 0 {
			t.Errorf("%q is not private: %v, %v", name, info, err)
		}
	}
}

func TestContextsNeedNoHome(t *testing.T) {
	for _, home := range []string{"", os.DevNull} {
		l := clitest.NewLaptop(t).With("HOME="+home, "VAULT_TOKEN=exported")
		l.ExpectToken("", "exported")
		l.Expect(1, "context add -address=https://host a", "HOME")
	}
}
