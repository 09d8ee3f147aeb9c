package source

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
)

// History visits what all refs lead to: each commit's message and changed files, parents first, and then the tags.
func History(ctx context.Context, v Visitor) { visitRepository(ctx, v, (*repository).visitHistory) }

func (r *repository) visitHistory(ctx context.Context) error {
	shallow, err := gitOutput(ctx, "rev-parse", "--is-shallow-repository")
	if err != nil {
		return err
	}
	if shallow != "false" {
		r.visitor.Fail(errors.New(`the clone is shallow: run "git fetch --unshallow"`))
	}

	// git fails if nothing matches. After any other failure, a missing object is still reported when it is read.
	promisors, _ := gitOutput(ctx, "config", "--type=bool-or-str", "--get-regexp", `^(remote\..*\.promisor|extensions\.partialclone)$`)
	for line := range strings.Lines(promisors) {
		if !strings.HasSuffix(strings.TrimSpace(line), " false") {
			r.visitor.Fail(errors.New("the clone is partial: clone again without --filter"))
			break
		}
	}

	if err := r.visitCommits(ctx); err != nil {
		return err
	}
	return r.visitOtherRefs(ctx)
}

func (r *repository) visitCommits(ctx context.Context) error {
	commits, err := startGit(ctx, "rev-list", "--all", "--date-order", "--reverse")
	if err != nil {
		return err
	}

	// With -c, a merge lists the files that differ from all parents. The others were visited in a parent.
	diff, err := startGit(ctx, append(rawDiff("diff-tree"), "--stdin", "--root", "--always", "-c")...)
	if err != nil {
		return cmp.Or(err, commits.wait())
	}

	copied := make(chan error)
	go func() {
		_, err := io.Copy(diff.stdin, commits.stdout)
		_ = diff.stdin.Close()
		copied <- err
	}()

	err = r.visitChanges(ctx, "", diff.stdout)
	diffErr := diff.wait() // also ends the copy
	copyErr := <-copied
	return cmp.Or(err, commits.wait(), diffErr, copyErr)
}

func (r *repository) visitCommitMessage(ctx context.Context, id string) error {
	return r.readObject(id, func(_ string, content *bufio.Reader) error {
		if _, err := readHeader(content); err != nil {
			return err
		}
		return r.visitor.Visit(ctx, Location{Kind: Message, Revision: id}, content)
	})
}

// readHeader reads a commit or tag up to its message. It returns the object that a tag names.
func readHeader(content *bufio.Reader) (target string, err error) {
	for {
		line, err := content.ReadString('\n')
		if err == io.EOF || line == "\n" {
			return target, nil
		}
		if err != nil {
			return "", err
		}

		if id, ok := strings.CutPrefix(line, "object "); ok {
			target = strings.TrimSpace(id)
		}
	}
}

// visitOtherRefs visits the refs that do not name a commit: annotated tags, and tags of a tree or a single file.
func (r *repository) visitOtherRefs(ctx context.Context) error {
	refs, err := gitOutput(ctx, "for-each-ref", "--format=%(objecttype) %(objectname) %(refname)")
	if err != nil {
		return err
	}

	for line := range strings.Lines(refs) {
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 3)
		if len(fields) != 3 {
			return errGitOutput
		}
		if fields[0] == "commit" {
			continue
		}
		if err := r.visitRef(ctx, fields[2], fields[1]); err != nil {
			return err
		}
	}
	return nil
}

func (r *repository) visitRef(ctx context.Context, ref, id string) error {
	var target string
	var isTree bool
	err := r.readObject(id, func(kind string, content *bufio.Reader) (err error) {
		switch kind {
		case "tree":
			isTree = true
		case "blob":
			return r.visitor.Visit(ctx, Location{Kind: Content, Revision: ref}, content)
		case "tag":
			if target, err = readHeader(content); err != nil {
				return err
			}
			return r.visitor.Visit(ctx, Location{Kind: Message, Revision: ref}, content)
		}
		return nil
	})

	switch {
	case err != nil:
		return err
	case isTree:
		return r.visitDiff(ctx, ref, "diff-tree", r.emptyTree, id, "--")
	case target != "":
		return r.visitRef(ctx, ref, target)
	}
	return nil
}
