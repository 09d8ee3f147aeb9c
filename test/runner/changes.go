package main

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
)

// changedFiles lists the files that differ from the last commit that HEAD shares with base, and names that commit.
// It includes uncommitted, untracked and deleted files. An empty base means the upstream branch, or HEAD without one.
func changedFiles(ctx context.Context, dir, base string) (files []string, since string, err error) {
	if base == "" {
		base = "@{upstream}"
		if _, err := output(ctx, dir, "git", "rev-parse", "--verify", "--quiet", base); err != nil {
			base = "HEAD"
		}
	}
	commit, err := output(ctx, dir, "git", "merge-base", "--end-of-options", base, "HEAD")
	if err != nil {
		return nil, "", fmt.Errorf("cannot compare with %q; set BASE to a commit or branch: %w", base, err)
	}
	since = strings.TrimSpace(string(commit))
	tracked, err := output(ctx, dir, "git", "diff", "--name-only", "--no-renames", "-z", since, "--")
	if err != nil {
		return nil, "", err
	}
	untracked, err := output(ctx, dir, "git", "ls-files", "--others", "--exclude-standard", "-z")
	if err != nil {
		return nil, "", err
	}
	return strings.FieldsFunc(string(tracked)+string(untracked), func(r rune) bool { return r == 0 }), since[:7], nil
}

// affectedBy selects the packages to check after a change to files:
//   - those that own one of the files;
//   - those that import changed code, directly or not, or whose tests name one of the files;
//   - the root package, whose tests check the layers and the docs.
//
// Suites of the second kind are linted, but not tested.
func (all packages) affectedBy(files []string) (tested, linted []string) {
	owners, changedCode := map[string]bool{".": true}, map[string]bool{}
	var data []string
	for _, file := range files {
		owner := all.owner(file)
		owners[owner] = true
		switch {
		case strings.HasSuffix(file, "_test.go"):
		case path.Ext(file) == ".go":
			changedCode[packageName(path.Dir(file))] = true
		case all[owner] != nil && slices.Contains(all[owner].embedded, file):
			changedCode[owner] = true
		default:
			data = append(data, file)
		}
	}
	modulesChanged := slices.Contains(files, "go.mod") || slices.Contains(files, "go.sum")
	for _, name := range all.names() {
		affected := owners[name] || modulesChanged ||
			slices.ContainsFunc(data, func(file string) bool { return strings.Contains(all[name].testSource, file) })
		for dep := range all.testDeps(name) {
			affected = affected || changedCode[dep]
		}
		if affected {
			linted = append(linted, name)
		}
		if owners[name] || affected && !all.isSuite(name) {
			tested = append(tested, name)
		}
	}
	return tested, linted
}

// owner is the package that a file belongs to: usually the nearest one above it.
func (all packages) owner(file string) string {
	dir := packageName(path.Dir(file))
	switch {
	case within(dir, "./charts"):
		return "./test/integration/charts"
	case within(dir, "./test/helpers/kube"): // a module of its own
		return kubernetesHelper
	}
	for all[dir] == nil && dir != "." {
		dir = packageName(path.Dir(dir))
	}
	return dir
}

// isSuite reports whether a package is a browser or cluster suite: one below test/ or build/ that starts servers or Kubernetes.
func (all packages) isSuite(name string) bool {
	deps := all.testDeps(name)
	return within(name, "./test", "./build") && (deps[serversHelper] || deps[kubernetesHelper] || name == kubernetesHelper)
}

// packageName turns a directory relative to the module's root into a package's name.
func packageName(dir string) string {
	if dir == "." {
		return dir
	}
	return "./" + dir
}

// lintTargets are the arguments of make that lint a change.
func lintTargets(files, linted []string) []string {
	targets := []string{"lint-go", "PACKAGES=" + strings.Join(linted, " ")}
	if slices.ContainsFunc(files, func(file string) bool { return strings.HasPrefix(file, "ui/") }) {
		targets = append(targets, "lint-ui")
	}
	return targets
}
