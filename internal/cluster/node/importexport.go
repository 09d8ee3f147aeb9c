package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/migrate"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/plain"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// importExport takes over the export in r. On the disk it stands encrypted by this cluster's barrier meanwhile.
func (s *Snapshots) importExport(ctx context.Context, session Session, r io.Reader, callerToken string, o migrate.Options) (*takeover.Report, error) {
	m, err := s.leading(ctx)
	if err != nil {
		return nil, err
	}
	if o.Namespace == "" {
		if err := checkEmpty(ctx, m.Barrier); err != nil {
			return nil, err
		}
	}
	file, err := s.tempFile()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	report := takeover.NewReport(o.DryRun)
	if err := s.encryptExport(ctx, m, whileAlive{ctx, r}, file, report); err != nil {
		return nil, lost(asRequestError(err))
	}
	switch {
	case o.Namespace != "":
		report, err = session.Place(ctx, decryptedRecords(m, file), o)
	case !o.DryRun:
		err = s.replaceData(ctx, m, file, callerToken)
	}
	return report, lost(err)
}

// tempFile creates a file without a name, which is gone with the process.
func (s *Snapshots) tempFile() (*os.File, error) {
	file, err := os.CreateTemp(s.files.Path(), ".import-*") // mode 0600
	if err != nil {
		return nil, fmt.Errorf("node: receive an export: %w", err)
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, fmt.Errorf("node: receive an export: %w", errors.Join(err, file.Close()))
	}
	return file, nil
}

// decryptedRecords are the records that encrypt has written to file.
func decryptedRecords(m *member.Member, file *os.File) migrate.Records {
	return func(visit func(key string, value []byte) error) error {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return fmt.Errorf("node: import: %w", err)
		}
		return raftstore.ReadPairs(file, func(key string, ciphertext []byte) error {
			value, err := m.Barrier.Decrypt(key, ciphertext)
			if err != nil {
				return err
			}
			defer clear(value)
			return visit(key, value)
		})
	}
}

// replaceData replaces the data of this new cluster with what encrypt has written to file, in one step. The cluster keeps its members,
// its seal and its keys. If raw is a root token, it stays one.
func (s *Snapshots) replaceData(ctx context.Context, m *member.Member, file *os.File, callerToken string) error {
	root, err := isPermanentRootToken(ctx, m.Barrier, callerToken)
	if err != nil {
		return err
	}
	if root {
		withToken, err := s.tempFile()
		if err != nil {
			return err
		}
		defer withToken.Close()
		if err := addRootToken(ctx, m, decryptedRecords(m, file), callerToken, withToken); err != nil {
			return err
		}
		file = withToken
	}
	release, err := s.lock.Acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreLimit) // from here on it is finished; see Restore
	defer cancel()
	open := func() (io.Reader, error) {
		_, err := file.Seek(0, io.SeekStart)
		return file, err
	}
	err = s.node.restore(ctx, m, func() error {
		s.logger.Warn("importing an export, which replaces the data of this new cluster")
		if err := checkEmpty(ctx, m.Barrier); err != nil { // now that nobody writes any more
			return err
		}
		return m.Store.Restore(ctx, open, func(key string) bool { return !plain.Holds(key) })
	})
	if err != nil {
		return fmt.Errorf("node: import: %w", err)
	}
	return nil
}

// encryptExport writes the records of the export in r to w, as Store.Restore takes them, and counts them in report.
func (s *Snapshots) encryptExport(ctx context.Context, m *member.Member, r io.Reader, w io.Writer, report *takeover.Report) error {
	reader, err := plain.NewReader(r)
	if err != nil {
		return err
	}
	writer, counter := raftstore.NewStreamWriter(w), newRecordCounter(report)
	for {
		record, err := reader.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		value, err := record.Value(s.packRecord)
		if err != nil {
			return err
		}
		if len(record.Key)+len(value) > storage.MaxBatch-storage.MaxBatch/8 {
			return fmt.Errorf("%w: the record %q has %d bytes, which exceeds the storage limit", plain.ErrDamaged, record.Key, len(value))
		}
		ciphertext, err := m.Barrier.Encrypt(record.Key, value)
		clear(value)
		if err != nil {
			return err
		}
		if err := writer.Put(record.Key, ciphertext); err != nil {
			return err
		}
		counter.add(record)
	}
	if err := counter.finish(); err != nil {
		return err
	}
	return writer.Close()
}

// packRecord is the stored form of a record that an engine of that type has made readable.
func (s *Snapshots) packRecord(engineType string, record json.RawMessage) ([]byte, error) {
	if r := s.types[engineType].Readable; r != nil {
		return r.Pack(record)
	}
	return nil, fmt.Errorf("a %q mount does not support records in this format", engineType)
}

// initialKeyPrefixes are what a cluster has before anybody uses it.
func initialKeyPrefixes() []string {
	return []string{"ns/root/mounts", "ns/root/audit/", "ns/root/token/key", "ns/root/token/id/", "ns/root/token/accessor/", "ns/root/token/tidy", "ns/root/token/broken/", "ns/root/policy/default", "ns/root/policy/response-wrapping"}
}

// checkEmpty refuses a cluster that holds something which an import would replace.
func checkEmpty(ctx context.Context, store storage.Store) error {
	for _, prefix := range []string{"core/namespaces", mountDataPrefix, "ns/"} {
	keys:
		for key, err := range store.Keys(ctx, prefix, "") {
			if err != nil {
				return err
			}
			for _, initial := range initialKeyPrefixes() {
				if strings.HasPrefix(key, initial) {
					continue keys
				}
			}
			if mounts, err := loadMountLabels(ctx, store); err != nil {
				return err
			} else if owner, ok := mounts[mountUUIDOf(key)]; ok {
				return engine.Invalidf("this cluster already has data at %s: an export replaces everything, so import it into a new cluster", owner.path)
			}
			return engine.Invalidf("this cluster already has data (%s): an export replaces everything, so import it into a new cluster", key)
		}
	}
	return nil
}

// recordCounter counts what an export has for the report.
type recordCounter struct {
	report  *takeover.Report
	mounts  map[string]*takeover.Mount
	paths   []string
	missing map[string]bool
}

func newRecordCounter(r *takeover.Report) *recordCounter {
	return &recordCounter{report: r, mounts: map[string]*takeover.Mount{}, missing: map[string]bool{"ns/root/mounts": true, token.HashKey(namespace.RootID): true}}
}

// countedPrefixes says what records are called in the report, by the part of their keys behind the namespace.
var countedPrefixes = [][2]string{{"policy/", "policies"}, {"identity/entity/id/", "entities"}, {"identity/group/id/", "groups"}, {"token/id/", "tokens"}, {"token/role/", "token roles"}, {"lease/id/", "leases"}}

func (t *recordCounter) add(r *plain.Record) {
	delete(t.missing, r.Key)
	if rest, ok := strings.CutPrefix(r.Key, "ns/"); ok {
		_, rest, _ = strings.Cut(rest, "/")
		for _, c := range countedPrefixes {
			if strings.HasPrefix(rest, c[0]) && !r.Empty() { // the lease of a token is empty
				t.report.Counts[c[1]]++
			}
		}
		return
	}
	if r.Mount == "" {
		return
	}
	m := t.mounts[r.Mount]
	if m == nil {
		m = &takeover.Mount{Path: r.Mount, Type: r.Type}
		t.mounts[r.Mount], t.paths = m, append(t.paths, r.Mount)
	}
	m.Records++
}

// finish ends the count, and refuses an export without what every server needs.
func (t *recordCounter) finish() error {
	for key := range t.missing {
		return fmt.Errorf("%w: the required record %q is missing", plain.ErrDamaged, key)
	}
	for _, path := range t.paths {
		t.report.Mounts = append(t.report.Mounts, *t.mounts[path])
	}
	return nil
}
