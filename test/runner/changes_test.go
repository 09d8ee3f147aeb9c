package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAffectedBy(t *testing.T) {
	dir := t.TempDir()
	imports := func(name string) string { return "package p\n\nimport _ \"m/" + name + "\"\n" }
	writeFiles(t, dir, map[string]string{
		"go.mod":                            "module m\n\ngo 1.26\n",
		"root_test.go":                      "package p\n",
		"low/low.go":                        "package p\n\nimport _ \"embed\"\n\n//go:embed page.txt\nvar page string\n",
		"low/page.txt":                      "",
		"mid/mid.go":                        imports("low"),
		"top/top.go":                        imports("mid"),
		"tester/t_test.go":                  imports("low"),
		"overtester/o.go":                   imports("tester"),
		"reader/r_test.go":                  "package p\n\nconst page = \"../docs/kv.md\"\n",
		"orphan/orphan.go":                  imports("deleted"),
		"test/helpers/cluster/c.go":         "package p\n",
		"test/integration/ui/ui_test.go":    imports("test/helpers/cluster") + "import _ \"m/low\"\n\nconst page = \"../../docs/kv.md\"\n",
		"test/integration/charts/c_test.go": imports("test/helpers/cluster"),
	})
	all, err := loadPackages(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	for files, want := range map[string]string{
		"low/low.go":                           ". ./low ./mid ./tester ./top",
		"low/page.txt":                         ". ./low ./mid ./tester ./top",
		"low/low_test.go":                      ". ./low",
		"low/testdata/deep/a.json":             ". ./low",
		"top/top.go mid/mid_test.go":           ". ./mid ./top",
		"deleted/d.go":                         ". ./orphan",
		"README.md":                            ".",
		"docs/kv.md":                           ". ./reader",
		"test/helpers/cluster/c.go":            ". ./test/helpers/cluster",
		"test/integration/ui/browser/main.mjs": ". ./test/integration/ui",
		"charts/vault/values.yaml":             ". ./test/integration/charts",
		"go.sum":                               ". ./low ./mid ./orphan ./overtester ./reader ./test/helpers/cluster ./tester ./top",
	} {
		if got, _ := all.affectedBy(strings.Fields(files)); strings.Join(got, " ") != want {
			t.Errorf("%s affects %q, want %q", files, got, want)
		}
	}
	if _, linted := all.affectedBy([]string{"test/helpers/cluster/c.go"}); strings.Join(linted, " ") != ". ./test/integration/charts ./test/helpers/cluster ./test/integration/ui" {
		t.Errorf("a change of the suites' helper lints %q", linted)
	}
}

func TestChangedFiles(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	git := func(args ...string) {
		t.Helper()
		if _, err := output(t.Context(), dir, "git", append([]string{"-c", "user.name=a", "-c", "user.email=a@example.com"}, args...)...); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(base string, want ...string) {
		t.Helper()
		got, _, err := changedFiles(t.Context(), dir, base)
		if slices.Sort(got); err != nil || !slices.Equal(got, want) {
			t.Errorf("since %q: %q, %v; want %q", base, got, err, want)
		}
	}
	writeFiles(t, dir, map[string]string{".gitignore": "ignored\n", "edited": "1", "old": "2", "deleted": "3"})
	git("init", "--initial-branch=main")
	git("add", ".")
	git("commit", "-m", "first")
	expect("")
	git("checkout", "-b", "work")
	git("mv", "old", "renamed")
	git("commit", "-m", "second")
	writeFiles(t, dir, map[string]string{"edited": "4", "new/ä b": "", "ignored": ""})
	if err := os.Remove(filepath.Join(dir, "deleted")); err != nil {
		t.Fatal(err)
	}
	expect("", "deleted", "edited", "new/ä b")
	expect("HEAD~1", "deleted", "edited", "new/ä b", "old", "renamed")
	git("branch", "--set-upstream-to=main")
	expect("", "deleted", "edited", "new/ä b", "old", "renamed")
	if _, _, err := changedFiles(t.Context(), dir, "nowhere"); err == nil || !strings.Contains(err.Error(), "set BASE") {
		t.Errorf("an unknown base: %v", err)
	}
}

// make test runs every package that has tests, and only those with special flags more than once.
func TestPlanCoversTheRepository(t *testing.T) {
	all, err := loadPackages(t.Context(), "../..")
	if err != nil || len(all) < 100 {
		t.Fatalf("%d packages, %v", len(all), err)
	}
	flags := map[string][]string{}
	for _, l := range plan(all, all.names(), []string{"lint"}) {
		for _, j := range l.jobs {
			names := map[string]bool{}
			for _, name := range j.packages {
				names[filepath.Base(name)] = true
			}
			if len(names) != len(j.packages) {
				t.Errorf("go test cannot link the tests of %s into one directory", j)
			}
			for _, name := range j.packages {
				flags[name] = append(flags[name], j.flags)
			}
		}
	}
	for name, p := range all {
		whole := slices.DeleteFunc(slices.Clone(flags[name]), func(f string) bool { return strings.Contains(f, "-run ") })
		if p.testSource != "" && len(whole) != 1 {
			t.Errorf("%s runs with the flags %q", name, flags[name])
		}
		if strings.Contains(p.testSource, "\nfunc TestScaleOf") && !slices.Contains(flags[name], "-run ^Test(Exhaustive|ScaleOf)") &&
			strings.Contains(whole[0], "-skip") {
			t.Errorf("no job runs the tests of %s at scale", name)
		}
	}
	for _, name := range []string{"./test/integration/ui", "./test/integration/e2e", "./test/integration/chaos", "./test/integration/soak", "./test/integration/compat", "./build/package"} {
		if !all.isSuite(name) {
			t.Errorf("make check does not leave out %s", name)
		}
	}
}
