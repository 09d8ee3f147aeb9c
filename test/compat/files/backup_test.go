package files_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const schedules = "sys/storage/raft/snapshot-auto/"

// backupDirectory also describes the order of the files. Jobs copy the last one, so even a new file can break them.
func backupDirectory(r *run) {
	r.runSchedule(fields{"storage_type": "local", "path_prefix": r.path("backups"), "local_max_space": 1 << 30})

	directory, err := os.Stat(r.path("backups"))
	r.check(err)
	r.fact("the directory has mode %v", directory.Mode().Perm())

	entries, err := os.ReadDir(r.path("backups"))
	r.check(err)

	files := map[string][]byte{}
	var lastSnapshot, lastOther time.Time
	for _, entry := range entries {
		info, err := entry.Info()
		r.check(err)

		name := "backups/" + entry.Name()
		files[name] = r.readFile(name)
		r.fact("*%s has mode %v", path.Ext(name), info.Mode())

		last := &lastOther
		if isSnapshot(name) {
			last = &lastSnapshot
		}
		if info.ModTime().After(*last) {
			*last = info.ModTime()
		}
	}

	r.factIf(lastSnapshot.After(lastOther), "the last file by time is a snapshot")
	r.describeBackups(files)
}

func backupBucket(r *run) {
	bucket := s3test.New(r)
	r.runSchedule(fields{
		"storage_type":            "aws-s3",
		"path_prefix":             "backups",
		"aws_s3_endpoint":         bucket.Endpoint,
		"aws_s3_bucket":           bucket.Bucket,
		"aws_s3_region":           bucket.Region,
		"aws_s3_force_path_style": true,
		"aws_access_key_id":       bucket.AccessKeyID,
		"aws_secret_access_key":   bucket.SecretAccessKey,
	})

	objects := map[string][]byte{}
	for _, key := range bucket.Keys() {
		objects[key] = bucket.Object(key)
	}
	r.describeBackups(objects)
}

func isSnapshot(name string) bool { return strings.HasSuffix(name, ".snap") }

// runSchedule lets a schedule finish at least two snapshots, and stops the server.
func (r *run) runSchedule(plan fields) {
	r.startServer("")
	plan["retain"] = 100
	plan["interval"] = "1s"
	r.write(schedules+"config/nightly", plan)

	finished := map[string]bool{}
	poll.Until(r, "two snapshots", func() bool {
		if url, _ := r.scheduleStatus()["last_snapshot_url"].(string); url != "" {
			finished[url] = true
		}
		return len(finished) >= 2
	})

	// The shutdown must not interrupt an upload.
	plan["interval"] = "24h"
	r.write(schedules+"config/nightly", plan)
	poll.Within(r, poll.Timeout, func() error {
		status := r.scheduleStatus()
		next, _ := time.Parse(time.RFC3339, fmt.Sprint(status["next_snapshot_start"]))
		url, _ := status["snapshot_url"].(string)
		inFlight := url != "" && url != status["last_snapshot_url"]
		if inFlight || time.Until(next) < time.Hour {
			return fmt.Errorf("the schedule is not idle: %v", status)
		}
		return nil
	})

	r.check(r.node.Terminate())
}

func (r *run) scheduleStatus() fields {
	status, err := r.client.Logical().ReadWithContext(r.Context(), schedules+"status/nightly")
	r.check(err)
	if status == nil {
		return nil
	}
	return status.Data
}

func (r *run) describeBackups(files map[string][]byte) {
	names := slices.Sorted(maps.Keys(files))
	snapshots := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !isSnapshot(name) })
	if len(snapshots) < 2 {
		r.Fatalf("want two *.snap files, got %v", names)
	}

	r.factIf(isSnapshot(names[len(names)-1]), "the last file by name is a snapshot")
	r.factIf(len(names) == len(snapshots), "every file is a snapshot")

	isOther := func(name string) bool { return !isSnapshot(strings.TrimSuffix(name, ".json")) }
	r.factIf(!slices.ContainsFunc(names, isOther), "every file is *.snap or *.snap.json")

	for which, name := range map[string]string{"first": snapshots[0], "last": snapshots[len(snapshots)-1]} {
		start, _, _ := strings.Cut(strings.TrimSuffix(name, ".snap"), "_")
		r.fact("a snapshot matches %s*.snap", start)
		r.fact("a snapshot is named %s", name)
		r.describeSnapshot(files[name])

		checksum := fmt.Appendf(nil, `"%x"`, sha256.Sum256(files[name]))
		for other, content := range files {
			if suffix, ok := strings.CutPrefix(other, strings.TrimSuffix(name, ".snap")); ok && bytes.Contains(content, checksum) {
				r.fact("the %s snapshot has a receipt with its checksum", which)
				r.fact("the %s snapshot's receipt is NAME%s", which, suffix)
				r.describeJSON("receipt", content, "version", "schedule")
			}
		}
	}

	// The release writes this field only for a downgrade, and reads receipts without it.
	r.facts = slices.DeleteFunc(r.facts, func(fact string) bool { return fact == "receipt $.revision: string" })
}
