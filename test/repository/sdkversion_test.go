package repository_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/Masterminds/semver/v3"
)

// TestVaultSDKVersion exists because go get selects newer versions of Vault's SDK, which are not approved.
func TestVaultSDKVersion(t *testing.T) {
	t.Chdir(root)
	newestApproved := semver.MustParse("v0.23.0")
	requirement := regexp.MustCompile(`github\.com/hashicorp/vault/sdk\s+(v\S+)`)

	for _, file := range goModFiles(t) {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		for _, match := range requirement.FindAllStringSubmatch(string(content), -1) {
			version, err := semver.NewVersion(match[1])
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			if version.GreaterThan(newestApproved) {
				t.Errorf("%s requires vault/sdk v%s, which is not approved: use v%s or older", file, version, newestApproved)
			}
		}
	}
}

// goModFiles returns the path of every go.mod in the repository, including those in testdata directories.
func goModFiles(t *testing.T) []string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		isHidden := path != "." && strings.HasPrefix(entry.Name(), ".")
		if entry.IsDir() && (isHidden || entry.Name() == "node_modules") {
			return filepath.SkipDir
		}
		if entry.Name() == "go.mod" {
			files = append(files, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
