//go:build integration

package lifecycle

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// checkInvariants checks all invariants of the package comment but 5. The step's number selects the node that restarts,
// and whether the owner heeds a status that advises to resume.
func checkInvariants(o *owner, step int) {
	o.settle()
	for _, s := range o.schedules {
		_ = readStatus(o, s) // with changes waiting, the earlier promise applies
	}
	checkSameData(o)
	checkUnchanged(o)
	exerciseTestCopy(o)
	for _, s := range o.schedules {
		checkRetention(o, s)
		checkRestore(o, s)
		if step%3 == 0 && productionStatus(o, s).advisesResume() {
			resume(o, s)
			checkRetention(o, s)
			checkRestore(o, s)
		}
	}
	m := o.nodes[step%len(o.nodes)]
	if step%2 == 1 && (m != o.active || len(o.nodes) == 1) {
		m.powerOff() // a clean shutdown would back up the waiting changes
	} else {
		m.stop()
	}
	o.startAll()
	o.settle()
	checkContents(o, m)
}

// checkUnchanged checks the running cluster's data and keys against the model. It keeps the snapshot for a rollback.
func checkUnchanged(o *owner) {
	checkContents(o, o.active)
	file, _ := saveSnapshot(o)
	checkKeys(o, "a snapshot of the running cluster", file)
	o.saved = append(o.saved, savedSnapshot{file, o.clusterID, o.tokens, o.assets, o.current(), o.keys, o.restores})
}

func checkContents(o *owner, m *machine) {
	if got := readContents(o, m); got != o.current() {
		o.t.Fatalf("%s has %+v, but the owner left it with %+v", m.name, got, o.current())
	}
}

func saveSnapshot(o *owner) (file string, meta snapshot.Meta) {
	var content []byte
	o.retry("GET", "sys/storage/raft/snapshot", nil, &content)
	meta, _, err := snapshot.State(bytes.NewReader(content))
	o.site.must(err)
	return o.site.writeFile("saved-*.snap", content), meta
}

// checkKeys checks that each of the owner's seals opens a snapshot on its own.
func checkKeys(o *owner, what, file string) {
	for _, s := range o.keys.seals {
		flag, content := "-key-file=", strings.Join(o.keys.shares, "\n")
		if s.kind == "static" {
			flag, content = "-config=", keys{seals: []seal{s}, multiseal: o.keys.multiseal}.blocks()
		}
		if _, err := o.site.cli("", "operator", "raft", "snapshot", "verify", flag+o.site.writeFile("keys-*.hcl", []byte(content)), file); err != nil {
			o.t.Fatalf("invariant 1: the owner's seal %q does not open %s: %v", s.name, what, err)
		}
	}
}

// checkMembers fails unless the member list has exactly the owner's nodes, as voters, at their current addresses.
func checkMembers(o *owner) error {
	var resp struct {
		Data struct {
			Config struct {
				Servers []struct {
					ID      string `json:"node_id"`
					Address string
					Voter   bool
				}
			}
		}
	}
	if err := o.call("GET", "sys/storage/raft/configuration", nil, &resp); err != nil {
		return err
	}
	got, want := map[string]string{}, map[string]string{}
	for _, s := range resp.Data.Config.Servers {
		got[s.ID] = fmt.Sprint(s.Address, " voter=", s.Voter)
	}
	for _, m := range o.nodes {
		want[m.name] = m.clusterAddr() + " voter=true"
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("the members are %v, want %v", got, want)
	}
	return nil
}

// checkRestore restores the newest backup to an isolated server, with today's keys.
func checkRestore(o *owner, s *schedule) {
	checkKeys(o, "the newest backup in the "+s.name, o.site.writeFile("newest-*.snap", s.named().content))
	tryRestore(o, s, func(m *machine, isAutomatic bool) {
		checkPromise(o, s, readContents(o, m))
		if isAutomatic && s.experiment != 0 {
			checkExperiment(o, s, m)
		}
	})
}

// tryRestore passes an isolated server with the restored data to check. isAutomatic is false if the owner named the snapshot.
func tryRestore(o *owner, s *schedule, check func(m *machine, isAutomatic bool)) {
	m := o.site.newMachine("scratch")
	m.isolated = true
	refused := restoreNewest(o, s, []*machine{m}, false)
	check(m, !refused && !isRestoredByName(o, s))

	m.powerOff()
	o.site.must(os.RemoveAll(m.dir))
}

// checkPromise checks invariant 3. A restore may also have changes that the status had not reported yet.
func checkPromise(o *owner, s *schedule, restored contents) {
	if allowed := o.history[s.promised:]; !slices.Contains(allowed, restored) {
		o.t.Fatalf("invariant 3: a restore from the %s has %+v, but the status reported %+v as backed up in %s. Later contents: %+v",
			s.name, restored, allowed[0], s.lastName, allowed[1:])
	}
}

// checkRetention checks invariant 4. Only its own writer may delete a snapshot, while it runs, and it keeps others instead.
func checkRetention(o *owner, s *schedule) {
	now, left := s.snapshots(), map[string]int{}
	for _, stored := range now {
		left[stored.writer]++
	}
	for name, old := range s.seen {
		switch _, exists := now[name]; {
		case exists:
		case s.abandoned[name]:
			o.t.Fatalf("invariant 4: %s was deleted from the %s, although it has changes that the reverted volumes lack", name, s.name)
		case o.retired[old.writer]:
			o.t.Fatalf("invariant 4: %s was deleted from the %s after its cluster was stopped or restored", name, s.name)
		case left[old.writer] < s.retain:
			o.t.Fatalf("invariant 4: %s was deleted from the %s, which leaves %d snapshots of %s", name, s.name, left[old.writer], old.writer)
		}
	}
	s.seen = now
}
