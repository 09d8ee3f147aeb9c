package server

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// trialDirectory holds a trial's data, inside the storage directory. A node cannot tell a cloned volume from the original,
// so a trial works on a copy. A production node that was started as a trial by mistake can then return to its cluster.
const trialDirectory = "trial-data"

// isTrial reports whether the server runs in trial mode.
func (c *Config) isTrial() bool { return c.Trial != nil && *c.Trial }

func (c *Config) setTrial(f settings.Field) error {
	if f.Value == "" { // an unset template variable must not turn a trial into production
		return f.Errorf("must be true or false")
	}

	var trial bool
	if err := settings.Boolean(&trial)(f); err != nil {
		return err
	}

	if !c.isTrial() { // a clone may inherit trial = false in a file that is read later
		c.Trial = &trial
	}
	return nil
}

// TrialPath returns the directory of a trial's data, which may not exist.
func (s Storage) TrialPath() string { return filepath.Join(s.Path, trialDirectory) }

// applyTrialMode starts or stops a trial as configured, and returns the storage that the node must use.
func applyTrialMode(c *Config, logger hclog.Logger) (Storage, error) {
	if !c.isTrial() {
		return c.Storage, leaveTrial(c, logger)
	}

	egress.Block()
	logger.Warn("this server is in trial mode: " +
		"it takes no backups, revokes no leases, rotates no passwords, and contacts no system that its data names")
	if c.Storage.Type == "inmem" {
		return c.Storage, nil
	}

	storage, err := openTrialStorage(c, logger)
	if err != nil {
		return storage, fmt.Errorf("trial mode: %w", err)
	}
	return storage, nil
}

// leaveTrial moves a trial's data aside. Only an explicit setting does that, or a forgotten flag would start a second production cluster.
func leaveTrial(c *Config, logger hclog.Logger) error {
	dir := c.Storage.TrialPath()
	if c.Storage.Type == "inmem" || !isDirectory(dir) {
		return nil
	}
	if c.Trial == nil {
		return fmt.Errorf("this node last ran in trial mode, with its data in %s. To continue the trial, set trial = true. "+
			"To run as production, without the trial's changes, set trial = false. "+
			"Never do that on a copy of a running cluster. The chart's value is server.trial", dir)
	}

	aside := dir + "-" + time.Now().UTC().Format("20060102T150405.000Z")
	if err := os.Rename(dir, aside); err != nil {
		return fmt.Errorf("cannot move the trial's data aside: %w", err)
	}

	logger.Warn("this node has left trial mode, and does not serve the trial's changes; delete their directory unless you need them",
		"directory", aside)
	return nil
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func openTrialStorage(c *Config, logger hclog.Logger) (Storage, error) {
	storage := c.Storage
	storage.Path = storage.TrialPath()
	if !isDirectory(storage.Path) {
		if err := createTrialDirectory(c, storage.Path, logger); err != nil {
			return storage, err
		}
	}

	identity, err := cluster.LoadIdentity(member.Files{Dir: storage.Path}.IdentityPath())
	if errors.Is(err, fs.ErrNotExist) {
		return storage, nil
	}
	if err != nil {
		return storage, err
	}

	storage.NodeID = identity.NodeID // any member's volume may be mounted in this pod
	return storage, nil
}

// createTrialDirectory copies the member's data to dir, if the storage directory has any.
func createTrialDirectory(c *Config, dir string, logger hclog.Logger) error {
	original := member.Files{Dir: volumeimport.DataDir(c.Storage.Path)}
	identity, err := cluster.LoadIdentity(original.IdentityPath())
	if errors.Is(err, fs.ErrNotExist) {
		if vaultstorage.Detect(c.Storage.Path) != "" {
			return fmt.Errorf("%s has Vault's data, which a trial cannot take over: use an empty directory, and import a snapshot",
				c.Storage.Path)
		}
		return os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return err
	}

	lock, err := raftstore.Lock(original.RaftDir())
	if err != nil {
		return err
	}
	defer lock.Close()

	logger.Warn("copying this node's data for the trial, which runs without the cluster's other members; "+
		"if this is a production node, set trial = false and restart it", "directory", dir)
	staged := member.Files{Dir: dir + ".tmp"}
	defer os.RemoveAll(staged.Dir)
	if err := copyMember(original, staged); err != nil {
		return fmt.Errorf("cannot copy this node's data, which needs as much free space again: %w", err)
	}

	if c.Storage.Type == "raft" {
		address, err := url.Parse(c.ClusterAddr)
		if err != nil {
			return fmt.Errorf("cluster_addr: %w", err)
		}
		if err := raftstore.Isolate(staged.RaftDir(), identity.NodeID, address.Host); err != nil {
			return err
		}
	}

	if err := os.Rename(staged.Dir, dir); err != nil {
		return err
	}
	return syncDirectory(c.Storage.Path)
}

// copyMember omits the records of a departure, because the copy is a cluster of its own.
func copyMember(from, to member.Files) error {
	if err := os.RemoveAll(to.Dir); err != nil {
		return err
	}
	if err := os.Mkdir(to.Dir, 0o700); err != nil {
		return err
	}

	for _, path := range []string{from.RaftDir(), from.IdentityPath(), from.Path(unseal.NodeKeysFile), from.Path(restore.RecordFile)} {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := copyTree(path, to.Path(filepath.Base(path))); err != nil {
			return err
		}
	}
	return syncDirectory(to.Dir)
}

// copyTree copies a file or directory durably. It follows symbolic links, so that the copy shares nothing with the original.
func copyTree(from, to string) error {
	if !isDirectory(from) {
		return copyFile(from, to)
	}

	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}

	for _, entry := range entries {
		name := entry.Name()
		if name == raftstore.LockFile || name == "lost+found" {
			continue
		}
		if err := copyTree(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			return err
		}
	}
	return syncDirectory(to)
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()

	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}

func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
