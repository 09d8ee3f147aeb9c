package kv

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
)

// checkPlannedExpiry refuses to move an expiring secret before anything is written, unless the copy is likely to expire too.
func (t *kvTransfer) checkPlannedExpiry(ctx context.Context, plan *settingsPlan) error {
	lifetime, err := t.plannedLifetime(ctx, plan)
	if err != nil {
		return err
	}

	planned := kvSecret{expires: time.Now().Add(lifetime), lifetime: lifetime}
	isShorter := lifetime < t.original.lifetime // otherwise, only a wrong clock could make the copy expire sooner
	if isShorter && planned.expiresBefore(t.original) {
		return cli.Responsef("%s was kept: it expires at %s, but delete_version_after would delete %s in %s. "+
			`If you accept that, use "vault kv cp" and delete the source yourself`, t.source, expiryTime(t.original), t.target, lifetime)
	}

	if t.dryRun {
		t.reportNewPeriod(planned)
	}
	return nil
}

// plannedLifetime returns how long a new version of the target would live. It fails if that may be forever.
func (t *kvTransfer) plannedLifetime(ctx context.Context, plan *settingsPlan) (time.Duration, error) {
	if !t.target.V2 {
		return 0, t.permanentCopyError("would not. Choose a target in KV version 2")
	}

	config, err := plan.read(ctx, t.client, t.target.Mount+"config")
	if err != nil {
		return 0, err
	}

	ofMount := config.versionLifetime()
	ofSecret := max(plan.own.versionLifetime(), plan.added.versionLifetime())
	isSameMount := t.source.Accessor == t.target.Accessor
	allowsExpiry := config != nil || isSameMount // the source's mount evidently does
	inheritsFromMount := config == nil && isSameMount && plan.mayInherit
	mountDecides := ofMount > 0 && ofMount <= ofSecret
	t.needsSettings = plan.added.versionLifetime() > 0 && !mountDecides
	switch {
	case ofMount < 0:
		return 0, t.permanentCopyError("would not. Choose a mount that does not disable " + deleteVersionAfter)
	case ofMount > 0 && ofSecret > 0:
		return min(ofMount, ofSecret), nil
	case ofMount > 0:
		return ofMount, nil
	case ofSecret > 0 && allowsExpiry:
		return ofSecret, nil
	case inheritsFromMount: // unless its own setting was removed since the write, which checkExpiry notices
		return t.original.lifetime, nil
	case len(plan.denied) > 0:
		return 0, t.permanentCopyError("might not. Give the token the read capability on " + strings.Join(plan.denied, ", "))
	}
	return 0, t.permanentCopyError(`would not. First run "vault kv metadata put" with -delete-version-after on the target`)
}

func (t *kvTransfer) permanentCopyError(ending string) error {
	return cli.Responsef(`%s was kept: it expires at %s, because of delete_version_after, but %s %s, `+
		`or use "vault kv cp" for a permanent copy`, t.source, expiryTime(t.original), t.target, ending)
}

// checkExpiry compares when the source and its copy are deleted. A move keeps the source if the copy expires sooner, or never.
func (t *kvTransfer) checkExpiry() error {
	var difference string
	switch {
	case t.copied.expiresBefore(t.original):
		difference = fmt.Sprintf("%s expires at %s, because of delete_version_after", t.target, expiryTime(t.copied))
	case !t.original.isExpiring():
		return nil
	case !t.copied.isExpiring():
		difference = fmt.Sprintf("%s never expires, although delete_version_after deletes its source at %s",
			t.target, expiryTime(t.original))
	default:
		t.reportNewPeriod(t.copied)
		return nil
	}

	if t.move {
		return cli.Responsef("%s was kept: %s. Both are readable: delete the one that you do not want", t.source, difference)
	}
	t.warnf("%s.", difference)
	return nil
}

// reportNewPeriod leaves it to the summary that the period starts again. Only a longer period gets a warning.
func (t *kvTransfer) reportNewPeriod(copied kvSecret) {
	t.result.restartsPeriod = t.move || t.written
	if copied.lifetime > t.original.lifetime {
		t.warnf("%s expires at %s: its delete_version_after is %s, but the source's version was written with %s.",
			t.target, expiryTime(copied), copied.lifetime, t.original.lifetime)
	}
}

func expiryTime(s kvSecret) string { return s.expires.UTC().Format(time.RFC3339) }
