package diagnose

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/shirou/gopsutil/v4/disk"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

func checkStorage(ctx context.Context, c *server.Config) []result {
	s := c.Storage
	if s.Type == "inmem" {
		return []result{warning("Type", "storage \"inmem\" loses all data when the server stops").
			advise("Use storage \"raft\" for data that must survive a restart.")}
	}

	existing := nearestExisting(s.Path)
	if !isDirectory(existing) {
		return []result{failure("Directory", "%s is not a directory, or the current user cannot access it", existing).
			advise("Correct the path setting in the storage block, or fix the directory's permissions.")}
	}

	dir := volumeimport.DataDir(s.Path)
	out := []result{checkDirectory("Directory", existing)}
	out = append(out, checkMode(s.Path, 0o002, "change", "o-rwx")...)
	out = append(out, checkOwners(dir)...)

	if usage, err := disk.UsageWithContext(ctx, existing); err != nil {
		out = append(out, skipped("Disk", "cannot measure disk usage: %v", err))
	} else {
		out = append(out, checkDisk(usage)...)
	}
	return append(out, checkData(c, dir)...)
}

// checkData checks the data that the server would open: that in dir, or a trial's.
func checkData(c *server.Config, dir string) []result {
	const name = "Trial"
	s := c.Storage
	hasTrialData := isDirectory(s.TrialPath())

	var mode result
	switch {
	case c.Trial != nil && *c.Trial:
		mode = warning(name, "this server runs in trial mode, so it takes no backups").advise("Do not use it for production.")
	case c.Trial == nil && hasTrialData: // not a failure, because the server may have the flag
		mode = warning(name, "this node last ran in trial mode, so it starts only with the flag -trial or the setting trial").
			advise("See docs/operations/backup.md#restore-a-test-copy.")
	default:
		return checkMember(s, member.Files{Dir: dir})
	}

	if hasTrialData {
		dir = s.TrialPath()
	}
	s.NodeID = "" // a trial accepts any member's volume
	return append([]result{mode}, checkMember(s, member.Files{Dir: dir})...)
}

// checkOwners finds data that the server's user cannot open, typically after one start as root.
func checkOwners(dir string) (out []result) {
	owner := -1 // of dir, which the walk visits first
	filepath.WalkDir(dir+"/", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() == "lost+found" {
			return fs.SkipDir
		}
		info, err := entry.Info()
		if err != nil { // a running server has deleted it
			return nil
		}

		uid := int(info.Sys().(*syscall.Stat_t).Uid)
		if owner < 0 {
			owner = uid
		}

		switch err := unix.Access(path, unix.R_OK|unix.W_OK); {
		case errors.Is(err, fs.ErrPermission):
			out = append(out, failure("Owner", "the current user lacks read or write access to %s", path).
				advise("Run diagnose as the server's user. If you already are that user, run: chown -R USER %s", dir))
		case os.Geteuid() == 0 && owner != 0 && uid != owner: // root passes the access check, so compare the owners instead
			out = append(out, warning("Owner", "%s has a different owner than its directory", path).
				advise("Run: chown -R %d %s", owner, dir))
		default:
			return nil
		}
		return fs.SkipAll
	})

	if os.Geteuid() == 0 && owner > 0 {
		out = append(out, warning("User",
			"the data belongs to user %d, but these checks ran as root, so they can miss permission problems", owner).
			advise("Run diagnose as the server's user."))
	}
	return out
}

func checkDisk(u *disk.UsageStat) []result {
	space := fromReading("Disk", doctor.CheckDisk(u),
		"Enlarge the volume, or delete files outside the storage directory: the server cannot write on a full disk.")
	switch {
	case doctor.IsVolatile(u):
		return []result{space, warning("File system", "%s loses its data on reboot", u.Fstype).
			advise("Put the storage directory on a disk.")}
	case u.Fstype == "nfs", u.Fstype == "cifs", u.Fstype == "smb":
		return []result{space, warning("File system", "%s may lose writes and locks that Raft relies on", u.Fstype).
			advise("Use a local disk or a block volume.")}
	}
	return []result{space}
}

// checkMember checks which node the data directory belongs to.
func checkMember(s server.Storage, files member.Files) (out []result) {
	const name = "Data"
	_, raftErr := os.Stat(files.RaftDir())
	switch id, err := cluster.LoadIdentity(files.IdentityPath()); {
	case errors.Is(err, fs.ErrNotExist) && vaultstorage.Detect(s.Path) != "":
		out = append(out, warning(name, "%s contains Vault data that has not been imported", s.Path).
			advise("Follow docs/guides/coming-from-vault.md#take-over-in-place, or choose another path."))
	case errors.Is(err, fs.ErrNotExist) && raftErr == nil:
		out = append(out, failure(name, "%s has Raft data, but %s is missing", files.RaftDir(), files.IdentityPath()).
			advise("Keep that data, which may be the only copy. See docs/operations/nodes.md#a-file-is-damaged."))
	case errors.Is(err, fs.ErrNotExist):
		out = append(out, success(name, "none yet: this node has not been initialized and has not joined a cluster"))
	case err != nil:
		out = append(out, failure(name, "%v", err).
			advise("Check the permissions of %s, or copy it back from a backup of this node.", files.IdentityPath()))
	case s.NodeID != "" && s.NodeID != id.NodeID:
		out = append(out, failure(name, "it belongs to node %q, but node_id is %q", id.NodeID, s.NodeID).
			advise("Change node_id back to its previous value, or use another storage path."))
	default:
		out = append(out, success(name, "it belongs to node %q", id.NodeID))
	}

	peers := filepath.Join(files.RaftDir(), "peers.json")
	if _, err := os.Stat(peers); err == nil {
		out = append(out, warning("Recovery",
			"at the next start, the server will replace its list of cluster members with the list in %s", peers).
			advise("Delete that file, unless you are recovering from a lost quorum."))
	}
	return out
}
