//go:build integration

package lifecycle

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const (
	bucket, directory = "bucket", "directory" // names of schedules
	bucketPrefix      = "vault"
	schedulesPath     = "sys/storage/raft/snapshot-auto/"
)

// schedule is a backup schedule that the owner gives to each of their clusters.
type schedule struct {
	site      *site
	name      string
	retain    int // the lowest that any copy of the cluster has
	params    object
	promised  int                       // index in owner.history of the last contents that the status reported as backed up
	lastName  string                    // of the snapshot that the status last reported
	seen      map[string]storedSnapshot // at the last check of invariant 4
	writers   [2]string                 // by role, the writer that the status last named
	abandoned map[string]bool           // snapshots with changes that a revert of all volumes undid
	forked    bool                      // a stored snapshot may have a change that production lacks

	experiment int // the change that the running test copy has stored here last, or 0
}

// role is one of the two clusters that can reach the backups at a time.
type role int

const (
	production role = iota
	testCopy
)

type scheduleStatus struct {
	Behind int    `json:"behind_seconds"`
	URL    string `json:"last_snapshot_url"`
	Error  string `json:"last_snapshot_error"`
	Paused bool
}

func (st scheduleStatus) advisesResume() bool {
	return strings.Contains(st.Error, schedulesPath+"resume/")
}

func (st scheduleStatus) isBehind() bool { return strings.Contains(st.Error, behindWarning) }

func (s *schedule) recordWriter(r role, st scheduleStatus) {
	if parts := strings.Split(path.Base(st.URL), "_"); len(parts) > 2 {
		s.writers[r] = parts[1] + " " + parts[2]
	}
}

// retireWriters records that a cluster was just stopped or restored, and returns its writers. Their snapshots must stay from now on.
func retireWriters(o *owner, r role) (writers []string) {
	for _, s := range o.schedules {
		checkRetention(o, s) // until now, they could delete their own
		if s.writers[r] != "" {
			writers = append(writers, s.writers[r])
		}
		s.writers[r] = ""
	}
	for _, writer := range writers {
		o.retired[writer] = true
	}
	return writers
}

func (s *schedule) hasSeveralClusters() bool {
	ids := map[string]bool{}
	for _, stored := range s.snapshots() {
		id, _, _ := strings.Cut(stored.writer, " ")
		ids[id] = true
	}
	return len(ids) > 1
}

func newSchedule(o *owner, name string) *schedule {
	// The directory and the bucket's endpoint depend on the server's process, so that machine.isolated can hide them.
	s := &schedule{site: o.site, name: name, retain: 1, params: object{"storage_type": "local", "path_prefix": "/proc/self/cwd/backups"}}
	s.abandoned = map[string]bool{}
	if name == bucket {
		s.retain, s.params = 2, object{"storage_type": "aws-s3", "aws_s3_bucket": o.site.bucket.Bucket, "path_prefix": bucketPrefix}
		if o.setup.OnChange {
			s.params["on_change"] = "1s"
		}
	}
	s.params["allow_shared_prefix"] = true // the owner keeps the location for a new cluster
	s.params["interval"], s.params["retain"] = "24h", s.retain
	return s
}

func findSchedule(o *owner, name string) *schedule {
	if i := slices.IndexFunc(o.schedules, func(s *schedule) bool { return s.name == name }); i >= 0 {
		return o.schedules[i]
	}
	return nil
}

type storedSnapshot struct {
	name    string
	writer  string // the cluster ID, and the writer ID of docs/format/bucket.md
	index   uint64
	content []byte
}

// snapshots reads what is in the schedule's bucket or directory, whoever wrote it.
func (s *schedule) snapshots() map[string]storedSnapshot {
	found := map[string]storedSnapshot{}
	s.site.await("read the "+s.name, func() error { // a schedule may delete a snapshot meanwhile
		clear(found)
		names, _ := filepath.Glob(filepath.Join(s.site.dir, "backups", "*"))
		read := func(name string) []byte { content, _ := os.ReadFile(name); return content }
		if s.name == bucket {
			names, read = s.site.bucket.Keys(), s.site.bucket.Object
		}
		for _, name := range names {
			// An upload counts once it has a receipt.
			receipt := name + ".json"
			if !slices.Contains(names, receipt) {
				receipt = strings.TrimSuffix(name, ".snap") + ".newest.snap.json"
			}
			unverified := strings.Contains(path.Base(name), "_") && !slices.Contains(names, receipt)
			if path.Ext(name) != ".snap" || unverified {
				continue
			}
			content, name := read(name), path.Base(name)
			meta, _, err := snapshot.State(bytes.NewReader(content))
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			writer := meta.ClusterID
			if parts := strings.Split(name, "_"); len(parts) > 2 {
				writer += " " + parts[2]
			}
			found[name] = storedSnapshot{name, writer, meta.Index, content}
		}
		return nil
	})
	return found
}

// named is the snapshot that the owner would specify: the one that the status last reported, or the one that replaced it.
func (s *schedule) named() storedSnapshot {
	all := s.snapshots()
	if last, ok := all[s.lastName]; ok {
		return last
	}
	later := slices.DeleteFunc(slices.Collect(maps.Values(all)), func(o storedSnapshot) bool {
		return !strings.Contains(s.lastName, strings.ReplaceAll(o.writer, " ", "_"))
	})
	if len(later) == 0 {
		s.site.t.Fatalf("invariant 4: %s is gone from the %s, and its writer has no other snapshot", s.lastName, s.name)
	}
	return slices.MaxFunc(later, func(a, b storedSnapshot) int { return cmp.Compare(a.index, b.index) })
}

// readStatus records what the schedule's status promises. It fails if changes are waiting.
func readStatus(o *owner, s *schedule) error {
	st := productionStatus(o, s)
	if st.Behind > 0 || st.URL == "" {
		return fmt.Errorf("changes are waiting: %+v", st)
	}
	s.lastName = path.Base(st.URL)

	if !st.isBehind() { // or a restore takes the other copy, and the earlier promise applies
		s.promised = len(o.history) - 1
	}
	return nil
}

func productionStatus(o *owner, s *schedule) scheduleStatus {
	var st struct{ Data scheduleStatus }
	o.retry("GET", schedulesPath+"status/"+s.name, nil, &st)
	if st.Data.Paused {
		o.t.Fatalf("production's schedule for the %s is paused: %s", s.name, st.Data.Error)
	}
	if namesRival := st.Data.advisesResume() || st.Data.isBehind(); namesRival && !s.forked {
		o.t.Fatalf("invariant 10: the status warns of another copy, but production has all changes in the %s: %s", s.name, st.Data.Error)
	}
	if st.Data.isBehind() && st.Data.advisesResume() {
		o.t.Fatalf("invariant 15: a cluster that is behind is told to resume: %s", st.Data.Error)
	}
	s.recordWriter(production, st.Data)
	return st.Data
}

// resume discards what other copies of the cluster have stored.
func resume(o *owner, s *schedule) {
	o.logf("    resume the schedule for the %s", s.name)
	stopTestCopy(o)
	o.retry("PUT", schedulesPath+"resume/"+s.name, nil, nil)
	o.site.await("a resumed schedule must store a snapshot without a warning", func() error {
		if st := productionStatus(o, s); st.Error != "" {
			return errors.New(st.Error)
		}
		return nil
	})
	s.forked = false
	_ = readStatus(o, s) // with changes waiting, the earlier promise applies
	if !s.hasSeveralClusters() {
		o.reached(resumedAfterFork)
	}
}

// ensureSchedules creates the schedules that a new or restored cluster lacks.
func ensureSchedules(o *owner) {
	for _, s := range o.schedules {
		o.site.await("create the schedule for the "+s.name, func() error {
			err := o.call("GET", schedulesPath+"config/"+s.name, nil, nil)
			if hasStatus(err, http.StatusNotFound) || hasStatus(err, http.StatusBadRequest) {
				return o.call("PUT", schedulesPath+"config/"+s.name, s.params, nil)
			}
			return err
		})
	}
}

func backUp(o *owner, s *schedule) {
	ensureSchedules(o)
	o.site.await("back up to the "+s.name, func() error {
		err := o.call("PUT", schedulesPath+"run/"+s.name, nil, nil)
		stopClient(o) // or changes would always be waiting
		if waiting := readStatus(o, s); err == nil {
			return waiting
		}
		return err
	})
}

func backUpAll(o *owner) {
	for _, s := range o.schedules {
		backUp(o, s)
	}
}

// backUpNewKeys returns when the owner may discard the old keys. The schedules must get there without a command too,
// but the status shows that only if the client has not written since.
func backUpNewKeys(o *owner, c *choice) {
	byCommand := c.of(2) == 0
	if byCommand || o.busy {
		backUpAll(o)
	}
	for _, s := range o.schedules {
		o.site.await("invariant 1: the "+s.name+" must get a snapshot with the new keys", func() error { return readStatus(o, s) })
	}
}

// editSchedule changes some parameters. The others must keep their values, and a higher retain must apply.
func editSchedule(o *owner, c *choice) {
	s := o.schedules[c.of(len(o.schedules))]
	lowest := s.retain
	retain := lowest + c.of(3)
	edit := object{"retain": retain, "interval": []string{"12h", "48h"}[c.of(2)]}
	if s.name == bucket {
		edit["on_change"] = []string{"0s", "1s"}[c.of(2)]
	}
	o.logf("    for the %s: %v", s.name, edit)

	stopTestCopy(o) // it has the old parameters
	o.retry("PUT", schedulesPath+"config/"+s.name, edit, nil)
	maps.Copy(s.params, edit)
	backUp(o, s)
	checkRetention(o, s)

	s.retain = retain
	for range retain {
		writeSecret(o, o.current())
		backUp(o, s)
		checkRetention(o, s)
	}
	s.retain = lowest // a restore may bring it back
}

func restoreBlock(access s3test.Access, url string) string {
	return fmt.Sprintf("restore \"aws-s3\" {\n  url = %q\n  endpoint = %q\n}\n", url, access.Endpoint)
}

// ambiguous matches the refusal to choose between clusters, or between copies of one.
var ambiguous = regexp.MustCompile(`several clusters|two copies of the cluster`)

// restoreNewest follows docs/operations/backup.md on empty machines that are off. It returns when the first is unsealed,
// and reports whether the owner had to name a snapshot.
func restoreNewest(o *owner, s *schedule, nodes []*machine, useBlock bool) (refused bool) {
	restore := restoreByCommand
	if useBlock = useBlock || o.keys.shares == nil; useBlock {
		restore = restoreByBlock
	}
	server, url := o.site.bucket, o.site.bucket.URL(bucketPrefix)
	if s.name == directory {
		url = "file://" + filepath.Join(o.site.dir, "backups")
	}
	if s.name == directory && useBlock { // a restore block reads only buckets
		server, url = o.site.spare, o.site.spare.URL("copied.snap")
		server.SetObject("copied.snap", s.named().content)
	}
	o.site.await("invariant 1: the newest backup in the "+s.name+" must be restorable", func() error {
		if refused {
			return restore(o, nodes, server, url+"/"+s.named().name)
		}
		err := restore(o, nodes, server, url)
		if refused = err != nil && ambiguous.MatchString(err.Error()); refused {
			if !s.forked && !s.hasSeveralClusters() {
				o.t.Fatalf("invariant 3: the %s has one cluster and no fork, but the restore refused to choose: %v", s.name, err)
			}
			o.refused("ambiguous restore", err)
			if st, err := nodes[0].status(); err != nil || st.Initialized {
				o.t.Fatalf("a refused restore changed %s: %+v, %v", nodes[0].name, st, err)
			}
		}
		return err
	})
	shares := o.keys.shares
	if useBlock {
		shares = o.keys.manualShares()
	}
	o.site.await("invariant 1: the owner's keys must open the newest backup in the "+s.name, func() error { return nodes[0].unseal(shares) })
	return refused
}

// isRestoredByName reports whether restoreNewest must copy one file for a restore block.
func isRestoredByName(o *owner, s *schedule) bool { return s.name == directory && o.keys.shares == nil }

func restoreByCommand(o *owner, nodes []*machine, _ *s3test.Server, source string) error {
	first := nodes[0]
	if first.process == nil {
		first.configure(nodes, o.keys.blocks())
		first.start()
	}
	_, err := o.site.cli("", "operator", "raft", "snapshot", "restore", "-address="+first.addr(), source)
	return err
}

func restoreByBlock(o *owner, nodes []*machine, server *s3test.Server, url string) (refusal error) {
	for _, m := range nodes {
		m.powerOff()
	}
	for _, m := range nodes {
		m.configure(nodes, o.blocks()+restoreBlock(m.access(server), url))
		m.start()
	}
	if nodes[0] == o.nodes[0] { // not a drill
		o.isRestorePinned = strings.HasSuffix(url, ".snap")
	}

	o.site.await("invariant 1: the restore block must restore "+url, func() error {
		st, err := nodes[0].status()
		if err != nil || st.Initialized {
			return err
		}
		if err = fmt.Errorf("%s is not initialized: %q", nodes[0].name, st.Warnings); ambiguous.MatchString(err.Error()) {
			refusal, err = err, nil
		}
		return err
	})
	return refusal
}
