package membership

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster/member"
)

type leavingFiles struct{ member.Files }

// leaveIntent is the content of leavingFile.
type leaveIntent struct {
	NodeID string    `json:"node_id"`
	Serial string    `json:"serial"` // of its certificate at the time
	Time   time.Time `json:"time"`
	Left   bool      `json:"left"` // the cluster has confirmed the removal
}

// removedMarkerPath returns the path of the file that records this node's removal.
func (f leavingFiles) removedMarkerPath() string { return f.Path("removed-from-cluster") }

// setAside moves the identity and then the data to asideDirectory, replacing its contents. hasIdentity is false if an
// interrupted process has already moved the identity.
func (f leavingFiles) setAside(hasIdentity bool) error {
	aside := f.Path(asideDirectory)
	if hasIdentity {
		if err := os.RemoveAll(aside); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(aside, 0o700); err != nil {
		return err
	}

	if hasIdentity {
		err := os.Rename(f.IdentityPath(), filepath.Join(aside, filepath.Base(f.IdentityPath())))
		err = errors.Join(err, atomicfile.SyncDir(aside), atomicfile.SyncDir(f.Path())) // must be durable before the data moves
		if err != nil {
			return err
		}
	}

	for _, path := range []string{f.RaftDir(), f.removedMarkerPath()} {
		if err := os.Rename(path, filepath.Join(aside, filepath.Base(path))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return errors.Join(atomicfile.SyncDir(aside), atomicfile.SyncDir(f.Path()))
}

func (f leavingFiles) loadIntention() (*leaveIntent, error) {
	text, err := os.ReadFile(f.Path(leavingFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("node: %w", err)
	}

	in, err := parseIntention(text)
	if err != nil || in.NodeID != f.NodeID {
		return nil, fmt.Errorf("node: %s is damaged or belongs to another node: delete the file. "+
			"This node will then check its membership with the cluster", f.Path(leavingFile))
	}
	return in, nil
}

func parseIntention(text []byte) (*leaveIntent, error) {
	var in leaveIntent
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, err
	}
	if in.NodeID == "" || in.Serial == "" {
		return nil, errors.New("the node ID or the serial number is missing")
	}
	return &in, nil
}

// saveIntention records durably that this node is leaving.
func (f leavingFiles) saveIntention(in leaveIntent) error {
	if f.Dir == "" {
		return nil
	}

	text, err := json.Marshal(in)
	if err != nil {
		return fmt.Errorf("node: %w", err)
	}
	if err := atomicfile.Write(f.Path(leavingFile), append(text, '\n'), 0o600); err != nil {
		return fmt.Errorf("node: cannot record that this node is leaving: %w", err)
	}
	return nil
}

func (f leavingFiles) forgetIntention() error {
	if err := os.Remove(f.Path(leavingFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("node: %w", err)
	}
	return atomicfile.SyncDir(f.Path())
}
