package kv

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// awkwardGitConfig changes the output of every porcelain command.
const awkwardGitConfig = `
[user]
	name = Ann
	email = ann@example.com
[init]
	defaultBranch = main
[core]
	quotePath = true
	abbrev = 5
[color]
	ui = always
[diff]
	noprefix = true
	relative = true
	renames = copies
	external = false
	ignoreSubmodules = all
[diff "hide"]
	textconv = true
[log]
	showRoot = false
	showSignature = true
[uploadpack]
	allowFilter = true
`

// initRepository creates a repository in the current directory.
func (t *treeTest) initRepository() {
	config := filepath.Join(t.TempDir(), "config")
	t.writeFile(config, awkwardGitConfig)
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "GIT_") { // the tests may run in a hook
			t.Setenv(name, "")
			t.must(os.Unsetenv(name))
		}
	}
	t.Setenv("GIT_CONFIG_GLOBAL", config)
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")

	t.git("init")
	t.writeFile(".git/info/attributes", "* diff=hide")
}

func (t *treeTest) git(args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "git", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("git %q: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// commit commits all changes, and returns the ID as a finding shows it.
func (t *treeTest) commit(message string) string {
	t.Helper()
	t.git("add", "-A")
	t.git("commit", "--allow-empty", "-m", message)
	return t.git("rev-parse", "HEAD")[:12]
}

func (t *treeTest) searchesTheIndex() {
	t.put(treeData, "v1/a")
	t.initRepository()
	t.kv("leaks -staged", 0, "Searched 0 files")

	odd := ":ä \"b\"\n-c"
	t.writeFile(odd, "", leakedValue)
	t.writeFile("sub/clean")
	t.git("add", "-A")
	t.writeFile(odd, "only the index has it")
	t.writeFile("sub/clean", leakedValue)
	t.leaks("-staged", `":ä \"b\"\n-c":2  v1/a#k  current`)

	head := t.commit("first")
	t.kv("leaks -staged", 0, "Searched 0 files")

	t.git("mv", "sub/clean", "moved")
	t.writeFile("sub/large", "version https://git-lfs.github.com/spec/v1")
	t.git("add", "sub/large")
	t.git("update-index", "--add", "--cacheinfo", "160000,"+t.git("rev-parse", head)+",module")
	t.Chdir("sub")
	if out := t.leaks("-staged", "moved:1  v1/a#k  current"); !strings.Contains(out, "1 Git LFS object, 1 submodule") {
		t.Error(out)
	}
	t.Chdir("..")

	t.Setenv("GIT_INDEX_FILE", filepath.Join(t.TempDir(), "index")) // as in "git commit FILE"
	t.git("read-tree", "HEAD")
	t.kv("leaks -staged", 0)

	conflict := exec.CommandContext(t.Context(), "git", "update-index", "--index-info")
	conflict.Stdin = strings.NewReader("100644 " + t.git("rev-parse", "HEAD:sub/clean") + " 2\tconflict\n")
	t.must(conflict.Run())
	t.leaksIncomplete("-staged", "conflict has a merge conflict")
}

func (t *treeTest) searchesAllRefs() {
	t.put(treeData, "v1/a")
	t.initRepository()
	t.kv("leaks -history", 0)

	t.writeFile("removed", "", leakedValue)
	added := t.commit("add")
	t.writeFile("removed", "changed", leakedValue)
	t.commit("change")
	t.git("rm", "removed")
	inMessage := t.commit("remove\n\nIt had " + leakedValue)

	t.git("switch", "-c", "side")
	t.writeFile("side")
	t.commit("side")
	t.git("switch", "main")
	t.git("merge", "--no-ff", "--no-commit", "side")
	t.writeFile("merged", leakedValue)
	inMerge := t.commit("merge")
	t.git("merge", "--no-ff", "-m", leakedValue, t.git("commit-tree", "-p", "HEAD", "-m", "empty", "HEAD^{tree}"))
	inEmptyMerge := t.git("rev-parse", "HEAD")[:12]

	t.git("switch", "-c", "unmerged")
	t.writeFile("remote", leakedValue)
	inRemote := t.commit("remote")
	t.git("update-ref", "refs/remotes/origin/unmerged", "HEAD")
	t.git("switch", "main")
	t.git("branch", "-D", "unmerged")

	t.git("tag", "-m", leakedValue, "annotated")
	t.git("tag", "-m", "a file", "blob", "HEAD:merged")
	t.git("mv", "merged", "renamed")
	t.git("tag", "tree", t.git("write-tree"))
	t.git("replace", added+":removed", "HEAD:side")
	t.writeFile(".git/info/grafts", t.git("rev-parse", inMessage)+"\n")

	const finding = "  v1/a#k  current"
	t.leaks("-history",
		added+":removed:2"+finding,
		inMessage+" (message):3"+finding,
		inMerge+":merged:1"+finding,
		inEmptyMerge+" (message):1"+finding,
		inRemote+":remote:1"+finding,
		"refs/tags/annotated (message):1"+finding,
		"refs/tags/blob:1"+finding,
		"refs/tags/tree:renamed:1"+finding)
}

func (t *treeTest) noticesMissingHistory() {
	t.put(treeData, "v1/a")
	t.initRepository()
	t.writeFile("f", leakedValue)
	t.commit("add")
	blob := t.git("rev-parse", "HEAD:f")
	t.writeFile("f", "clean")
	t.commit("clean")

	origin, err := os.Getwd()
	t.must(err)
	for option, want := range map[string]string{"--depth=1": "clone is shallow", "--filter=blob:none": "clone is partial"} {
		t.Chdir(t.TempDir())
		t.git("clone", option, "file://"+origin, ".")
		t.leaksIncomplete("-history", want)
		t.kv("leaks -staged", 0)
	}

	t.Chdir(origin)
	t.must(os.Remove(filepath.Join(".git/objects", blob[:2], blob[2:])))
	t.leaksIncomplete("-history", blob+" is missing")
	t.writeFile(".git/refs/heads/broken", blob+"\n")
	t.leaksIncomplete("-history", "git rev-list failed")

	outside := t.TempDir()
	t.Setenv("GIT_CEILING_DIRECTORIES", filepath.Dir(outside))
	t.Chdir(outside)
	t.leaksIncomplete("-staged", "git rev-parse failed")
	t.Setenv("PATH", outside)
	t.leaksIncomplete("-history", "cannot run git")
}

func (t *treeTest) readsNothingForAnEmptyCommit() {
	t.put(treeData, "v1/a")
	t.initRepository()
	t.writeFile("f", leakedValue)
	t.commit("add")
	t.git("rm", "f")

	t.kv("leaks -staged", 0, "Searched 0 files")
	if n := t.requests.Load(); n > 0 {
		t.Errorf("sent %d requests", n)
	}
}
