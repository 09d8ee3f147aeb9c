// Command prose prints the sentences that people read, for proofreading. Each line starts with its file and line number.
//
//	go run ./test/helpers/prose -kind docs -n 30 -seed 1
//	go run ./test/helpers/prose -kind messages internal/engine/kv
//	go run ./test/helpers/prose -kind comments -since e0fdd71 internal/agent
//
// Arguments are git pathspecs. Run it in the root of the repository.
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// passage is a piece of text and the place where it starts.
type passage struct {
	file string
	line int
	text string
}

// extractor returns the passages of one file, or none if it does not handle that file.
type extractor func(file string, content []byte) ([]passage, error)

func main() {
	kind := flag.String("kind", "docs", "what to print: docs, messages or comments")
	count := flag.Int("n", 0, "print this many random sentences; 0 prints all")
	seed := flag.Uint64("seed", 1, "seed of the random sample")
	since := flag.String("since", "", "skip files that this commit already had")
	flag.Parse()

	found, err := collect(*kind, *since, flag.Args())
	if err != nil {
		fmt.Fprintln(os.Stderr, "prose:", err)
		os.Exit(1)
	}
	if *count > 0 {
		found = sample(sentences(found), *count, *seed)
	}
	for _, p := range found {
		fmt.Printf("%s:%d: %s\n", p.file, p.line, p.text)
	}
}

// collect returns the passages of one kind from the tracked files that match the pathspecs.
func collect(kind, since string, pathspecs []string) ([]passage, error) {
	extract, ok := map[string]extractor{"docs": docs, "messages": messages, "comments": comments}[kind]
	if !ok {
		return nil, fmt.Errorf("unknown kind %q: use docs, messages or comments", kind)
	}
	files, err := gitFiles(append([]string{"ls-files", "--"}, pathspecs...)...)
	if err != nil {
		return nil, err
	}
	if since != "" {
		old, err := gitFiles("ls-tree", "-r", "--name-only", since)
		if err != nil {
			return nil, err
		}
		files = slices.DeleteFunc(files, func(file string) bool { return slices.Contains(old, file) })
	}
	var all []passage
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		found, err := extract(file, content)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// gitFiles runs a git command that prints one file name per line.
func gitFiles(args ...string) ([]string, error) {
	cmd := exec.Command("git", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w", args[0], err)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' }), nil
}

// sample picks up to count passages. The same seed picks the same ones.
func sample(all []passage, count int, seed uint64) []passage {
	var picked []passage
	for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(all))[:min(count, len(all))] {
		picked = append(picked, all[i])
	}
	return picked
}
