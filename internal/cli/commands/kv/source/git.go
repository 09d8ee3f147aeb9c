package source

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
)

// gitProcess is a running git command. Only plumbing commands are used, because they ignore the user's diff and colour settings.
type gitProcess struct {
	name   string
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *bufio.Reader
	stderr bytes.Buffer
}

// startGit starts git in the current directory. It inherits the environment, in which a hook gets the index that is being committed.
func startGit(ctx context.Context, args ...string) (*gitProcess, error) {
	g := &gitProcess{name: args[0], cmd: exec.CommandContext(ctx, "git", args...)}
	g.cmd.Stderr = &g.stderr
	g.cmd.Env = append(os.Environ(),
		"GIT_NO_REPLACE_OBJECTS=1", "GIT_GRAFT_FILE=", // both hide objects that a push still sends
		"GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=", // a partial clone would download its objects one by one
		"GIT_REF_PARANOIA=1", // a broken ref is an error
		"GIT_FLUSH=1",
	)

	stdout, err := g.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	g.stdout = bufio.NewReader(stdout)
	if g.stdin, err = g.cmd.StdinPipe(); err != nil {
		return nil, err
	}

	if err := g.cmd.Start(); err != nil {
		return nil, fmt.Errorf("cannot run git: %w", err)
	}
	return g, nil
}

// wait discards the remaining output, and returns git's error.
func (g *gitProcess) wait() error {
	_ = g.stdin.Close()
	_, _ = io.Copy(io.Discard, g.stdout)
	if err := g.cmd.Wait(); err != nil {
		return fmt.Errorf("git %s failed (%w): %s", g.name, err, strings.Join(strings.Fields(g.stderr.String()), " "))
	}
	return nil
}

// gitOutput runs git without input. It returns the output even after an error.
func gitOutput(ctx context.Context, args ...string) (string, error) {
	g, err := startGit(ctx, args...)
	if err != nil {
		return "", err
	}

	_ = g.stdin.Close()
	out, err := io.ReadAll(g.stdout)
	return strings.TrimSpace(string(out)), cmp.Or(g.wait(), err)
}

// repository passes the objects of the current directory's repository to a Visitor.
type repository struct {
	visitor   Visitor
	objects   *gitProcess // cat-file
	emptyTree string
}

// visitRepository calls visit, and reports its error to v.
func visitRepository(ctx context.Context, v Visitor, visit func(*repository, context.Context) error) {
	if _, err := gitOutput(ctx, "rev-parse", "--git-dir"); err != nil {
		v.Fail(err)
		return
	}
	emptyTree, err := gitOutput(ctx, "hash-object", "-t", "tree", "--stdin")
	if err != nil {
		v.Fail(err)
		return
	}
	objects, err := startGit(ctx, "cat-file", "--batch")
	if err != nil {
		v.Fail(err)
		return
	}

	err = visit(&repository{v, objects, emptyTree}, ctx)
	if err := cmp.Or(objects.wait(), err); err != nil { // if cat-file failed, that is the cause
		v.Fail(err)
	}
}

// readObject passes an object's type and content to read. A missing object only makes the search incomplete.
func (r *repository) readObject(id string, read func(kind string, content *bufio.Reader) error) error {
	if _, err := fmt.Fprintln(r.objects.stdin, id); err != nil {
		return err
	}
	header, err := r.objects.stdout.ReadString('\n')
	if err != nil {
		return err
	}
	if header == id+" missing\n" {
		r.visitor.Fail(fmt.Errorf("the Git object %s is missing", id))
		return nil
	}

	var kind string
	content := &io.LimitedReader{R: r.objects.stdout}
	if _, err := fmt.Sscanf(header, id+" %s %d\n", &kind, &content.N); err != nil {
		return errGitOutput
	}
	readErr := read(kind, bufio.NewReader(content))

	_, err = r.objects.stdout.Discard(int(content.N) + len("\n"))
	return cmp.Or(readErr, err)
}

var errGitOutput = errors.New("cannot parse git's output")

// visitDiff runs a git command that prints a raw diff, and visits the new content of each file.
func (r *repository) visitDiff(ctx context.Context, revision, command string, args ...string) error {
	diff, err := startGit(ctx, append(rawDiff(command), args...)...)
	if err != nil {
		return err
	}

	err = r.visitChanges(ctx, revision, diff.stdout)
	return cmp.Or(err, diff.wait())
}

func rawDiff(command string) []string {
	return []string{command, "--raw", "-z", "-r", "--no-abbrev", "--no-renames", "--ignore-submodules=none"}
}

// visitChanges reads a raw diff, in which each commit's ID precedes its changes.
func (r *repository) visitChanges(ctx context.Context, revision string, diff *bufio.Reader) error {
	for {
		record, err := diff.ReadString(0)
		if err == io.EOF && record == "" {
			return nil
		}
		if err != nil {
			return errGitOutput
		}
		record = strings.TrimSuffix(record, "\x00")

		if !strings.HasPrefix(record, ":") {
			revision = record
			if err := r.visitCommitMessage(ctx, revision); err != nil {
				return err
			}
			continue
		}

		file, err := diff.ReadString(0)
		if err != nil {
			return errGitOutput
		}
		if err := r.visitChange(ctx, Location{Content, revision, strings.TrimSuffix(file, "\x00")}, record); err != nil {
			return err
		}
	}
}

// visitChange takes a record of a raw diff: the modes of the parents and the result, their IDs in the same order, and a status.
func (r *repository) visitChange(ctx context.Context, at Location, record string) error {
	fields := strings.Fields(record)
	if len(fields) < 5 {
		return errGitOutput
	}
	mode, id, status := fields[len(fields)/2-1], fields[len(fields)-2], fields[len(fields)-1]

	switch {
	case status == "U":
		r.visitor.Fail(fmt.Errorf("%s has a merge conflict: resolve it, and stage the file", at.File))
		return nil
	case mode == "000000": // deleted
		return nil
	case mode == "160000":
		r.visitor.Skip("submodule")
		return nil
	}

	return r.readObject(id, func(_ string, content *bufio.Reader) error {
		const lfsPointer = "version https://git-lfs.github.com/spec/"
		if start, _ := content.Peek(len(lfsPointer)); string(start) == lfsPointer {
			r.visitor.Skip("Git LFS object")
		}
		return r.visitor.Visit(ctx, at, content)
	})
}

// Staged visits the files that the next commit would add or change, as they are in the index.
func Staged(ctx context.Context, v Visitor) { visitRepository(ctx, v, (*repository).visitStaged) }

func (r *repository) visitStaged(ctx context.Context) error {
	base, err := gitOutput(ctx, "rev-parse", "--quiet", "--verify", "HEAD")
	if err != nil { // before the first commit
		base = r.emptyTree
	}
	return r.visitDiff(ctx, "", "diff-index", "--cached", base, "--")
}

// IsNothingStaged reports whether Staged would have nothing to tell a Visitor, not even an error.
func IsNothingStaged(ctx context.Context) bool {
	var d detector
	Staged(ctx, &d)
	return !d.wasCalled
}

type detector struct{ wasCalled bool }

func (d *detector) Skip(string) { d.wasCalled = true }

func (d *detector) Fail(error) { d.wasCalled = true }

func (d *detector) Visit(context.Context, Location, io.Reader) error {
	d.wasCalled = true
	return errors.New("one file is enough")
}
