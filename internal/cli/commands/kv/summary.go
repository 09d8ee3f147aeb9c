package kv

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// summaryTimeout bounds the reads of a summary, which must not hold up or fail a write.
const summaryTimeout = 3 * time.Second

// A writeSummary tells a person what a write changed, and how to undo it. It leaves out what it cannot read. A nil one prints nothing.
type writeSummary struct {
	call   *cli.Call
	kv     *kvClient
	target cli.KVPath
	before versionKeys
}

// newWriteSummary must be called before the write, because KV version 1 keeps no old version.
func newWriteSummary(ctx context.Context, c *cli.Call, client *api.Client, target cli.KVPath) *writeSummary {
	if !isForPerson(c) {
		return nil
	}

	s := &writeSummary{call: c, kv: &kvClient{logical: client.Logical()}, target: target}
	if target.V2 {
		return s
	}

	var err error
	if s.before, err = s.read(ctx, 0); err != nil {
		return nil
	}
	return s
}

func (s *writeSummary) read(ctx context.Context, version int64) (versionKeys, error) {
	ctx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()
	return s.kv.readKeys(ctx, s.target, version)
}

// printWritten describes the write that returned response.
func (s *writeSummary) printWritten(ctx context.Context, response *api.Secret) {
	switch {
	case s == nil:
	case !s.target.V2:
		s.printUnversioned(ctx)
	case response != nil:
		var written struct{ Version int64 }
		if err := cli.Decode(response.Data, &written); err == nil && written.Version > 0 {
			s.printVersion(ctx, written.Version)
		}
	}
}

func (s *writeSummary) printUnversioned(ctx context.Context) {
	after, err := s.read(ctx, 0)
	if err != nil || !after.found {
		return
	}

	changes := changesBetween(s.before, after)
	text := fmt.Sprintf("%s: %s.", s.target, changes)
	if len(changes.Changed)+len(changes.Removed) > 0 {
		text += " KV version 1 keeps no old values."
	}
	s.call.Note(text)
}

func (s *writeSummary) printVersion(ctx context.Context, number int64) {
	after, err := s.read(ctx, number)
	if err != nil || after.digests == nil {
		return
	}

	var before versionKeys
	if number > 1 {
		if before, err = s.read(ctx, number-1); err != nil {
			return
		}
	}

	heading := fmt.Sprintf("\n%s, version %d: ", s.target, number)
	if number > 1 && !before.found {
		s.call.Note(heading + fmt.Sprintf("has %s. Version %d is no longer kept.", describeKeys(after.shownKeys()), number-1))
		return
	}

	changes := changesBetween(before, after)
	text := heading + changes.String() + "."
	if len(changes.Removed) > 0 && s.call.Words[2] == "put" {
		text += ` Unlike "kv patch", "kv put" replaces all keys.`
	}

	switch {
	case before.digests == nil:
		s.call.NoteNextCommand(text+"\nTo undo this, run:", "kv delete", s.target.Name(), s.versionsFlag(ctx, number)...)
	case before.hasValues && !changes.isEmpty(): // a rollback must read the values
		s.call.NoteNextCommand(text+"\nTo undo this, run:", "kv rollback", s.target.Name(), "-version="+strconv.FormatInt(number-1, 10))
	default:
		s.call.Note(text)
	}
}

// versionsFlag keeps kv delete from hitting a later version. That needs another capability, so it may be left out.
func (s *writeSummary) versionsFlag(ctx context.Context, number int64) []string {
	ctx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()

	if isAllowed, _ := s.kv.mayUpdate(ctx, s.target.APIPath("delete")); !isAllowed {
		return nil
	}
	return []string{"-versions=" + strconv.FormatInt(number, 10)}
}

// explainCAS adds the current version to the error of a write, if that is not the version in -cas.
func (s *writeSummary) explainCAS(ctx context.Context, cas int, err error) error {
	if s == nil || cas < 0 || !cli.IsStatus(err, http.StatusBadRequest) {
		return err
	}

	current, _ := s.read(ctx, 0)
	if !current.found || current.number == int64(cas) {
		return err
	}
	advice := fmt.Sprintf("Nothing was written, because %s is at version %d, and -cas is %d. To see its changes, run:",
		s.target, current.number, cas)
	return cli.WithNextCommand(s.call, err, advice, "kv history", s.target.Name())
}

// printDeleted describes the deletion of the current version.
func (s *writeSummary) printDeleted(ctx context.Context) {
	if s == nil {
		return
	}

	deleted := s.before
	if s.target.V2 {
		var err error
		deleted, err = s.read(ctx, 0)
		if wasWrittenAgain := deleted.digests != nil; err != nil || wasWrittenAgain {
			return
		}
	}

	switch {
	case !deleted.found:
		s.call.Warn(describeMissing(s.call, s.target))
	case !s.target.V2:
		s.call.Note(fmt.Sprintf("%s had %s. KV version 1 keeps no old values.", s.target, describeKeys(deleted.shownKeys())))
	case !deleted.destroyed:
		s.printUndelete(ctx, deleted.number)
	}
}

func (s *writeSummary) printUndelete(ctx context.Context, number int64) {
	ctx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()

	text := fmt.Sprintf("Version %d of %s is deleted.", number, s.target)
	if number > 1 {
		text += " Earlier versions are unchanged."
	}

	advice := "To restore it, run:"
	if warning := s.kv.undeleteWarning(ctx, s.target); warning != "" {
		advice = warning + " An administrator can run:"
	}
	s.call.NoteNextCommand(text+"\n"+advice, "kv undelete", s.target.Name(), "-versions="+strconv.FormatInt(number, 10))
}

// printStates describes the versions that a command named. The server also reports success for those that do not exist.
func (s *writeSummary) printStates(ctx context.Context, numbers []int) {
	if s == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()

	list, err := s.kv.listVersions(ctx, s.target)
	if err != nil {
		return
	}
	if list == nil {
		s.call.Warn(describeMissing(s.call, s.target))
		return
	}

	for _, number := range numbers {
		if version, ok := list.Versions[int64(number)]; ok {
			s.call.Note(fmt.Sprintf("Version %d of %s is %s.", number, s.target, version.stateAt(s.kv.serverTime())))
		} else {
			s.call.Warn(fmt.Sprintf("WARNING! %s has no version %d.", s.target, number))
		}
	}
}

func describeMissing(c *cli.Call, target cli.KVPath) string {
	text := fmt.Sprintf("WARNING! There is no secret %s, so nothing was changed.", target)
	if meant, ok := withoutSection(c, target); ok {
		text += "\n" + sectionAdvice(meant)
	}
	return text
}
