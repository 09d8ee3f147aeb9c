package liveimport

import (
	"context"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/cli"
)

func (m *mount) copySecrets(ctx context.Context) error {
	prefix, copySecret := "", m.copySecretV1
	if m.v2 {
		prefix, copySecret = "metadata/", m.copySecretV2
	}

	var isIncomplete atomic.Bool
	list := func(folder string) ([]string, error) {
		names, listedAll, err := m.listSource(ctx, m.path+prefix+folder)
		if !listedAll {
			isIncomplete.Store(true)
		}
		return names, err
	}
	copyAll := func(names []string) error { // during the walk, so that a failed run leaves progress for the next
		return forEachParallel(ctx, names, func(ctx context.Context, name string) error {
			m.records.Add(1)
			return copySecret(ctx, name)
		})
	}

	tree, err := cli.KVWalker{List: list, Visit: copyAll}.Walk(cli.KVPath{Mount: m.path})
	if err != nil {
		return err
	}
	for _, err := range tree.Unlisted {
		m.reportLoss(m.path, err.Error())
	}
	if isIncomplete.Load() { // a missing name may still exist
		return nil
	}

	for apiPath, copied := range m.takeDeleted(m.path+prefix, tree.Names, true) {
		m.removeSecret(ctx, apiPath, copied)
	}
	return nil
}

// removeSecret deletes the copy of a deleted secret, unless someone has modified the copy.
func (m *mount) removeSecret(ctx context.Context, apiPath string, copied syncState) {
	dstData, err := read(ctx, m.to, apiPath)
	if err != nil {
		m.saveState(apiPath, copied)
		m.reportLoss(apiPath, "deleted on the old server, but not on the new server, because reading the copy failed: "+summarizeError(err))
		return
	}
	if dstData == nil {
		return
	}

	if m.modifiedSinceCopy(dstData, copied) {
		m.saveState(apiPath, copied)
		m.reportLoss(apiPath, "deleted on the old server, but kept on the new server because the copy was modified")
		return
	}
	if gone := m.remove(ctx, apiPath); !gone {
		m.saveState(apiPath, copied)
	}
}

// modifiedSinceCopy reports whether a secret was written on the new server after it was copied.
func (m *mount) modifiedSinceCopy(dstData map[string]any, copied syncState) bool {
	if m.v2 {
		return asInt(dstData["current_version"]) > copied.version
	}
	return stateOf(dstData).sum != copied.sum
}

func (m *mount) copySecretV1(ctx context.Context, name string) error {
	data, err := m.readSource(ctx, m.path+name)
	if data == nil {
		return err
	}

	copied := m.lastState(m.path + name)
	if copied == stateOf(data) {
		return nil
	}

	dstData, err := read(ctx, m.to, m.path+name)
	if err != nil && copied.isSet() {
		return m.reportFailedComparison(m.path+name, err)
	}
	if cli.SameJSON(dstData, data) {
		m.saveState(m.path+name, stateOf(data))
		return nil
	}

	// Without a state, keys that were removed on the old server look like keys that were added on the new one.
	if !copied.isSet() && containsFields(dstData, data) {
		copied = syncState{partial: true} // matches neither server, so later syncs keep the keys too
		m.saveState(m.path+name, copied)
	}
	if copied.isSet() && dstData != nil && m.modifiedSinceCopy(dstData, copied) {
		m.reportLoss(m.path+name, "not copied, because the secret was modified on the new server, or has more keys there; "+
			"to get the old server's data, delete the secret on the new server")
		return nil
	}

	// writeOrReport would skip a change that only removes keys.
	if err := m.write(ctx, m.path+name, data); err != nil {
		m.reportLoss(m.path+name, "the new server rejected it: "+summarizeError(err))
		return nil
	}
	m.saveState(m.path+name, stateOf(data))
	return nil
}

// reportFailedComparison reports a secret that is skipped because it may have been modified. It returns err if it is fatal.
func (m *mount) reportFailedComparison(apiPath string, err error) error {
	m.reportLoss(apiPath, "not copied, because checking for changes on the new server failed: "+summarizeError(err))
	return fatalOnly(err)
}
