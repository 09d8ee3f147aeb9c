//go:build integration

package lifecycle

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/doctor"
)

// The files that a node needs to start, as patterns for machine.storageFiles.
const (
	tableFiles   = "state-*/*.sst"
	logFiles     = "raft/*.wal"
	manifestFile = "manifest"
)

// damageFile changes one byte that a node still needs. The node repairs itself, or says that it must be replaced.
func damageFile(o *owner, c *choice) {
	kind := []string{tableFiles, logFiles, manifestFile}[c.of(3)]
	whileOff := c.of(3) == 2
	m := o.pickNode(c)
	isImpatient := c.flip()

	isAlone := len(o.nodes) == 1
	losesOnlyCopy := isAlone && kind == tableFiles
	mayNotStart := isAlone && whileOff
	if kind == tableFiles && len(m.storageFiles(kind)) == 0 {
		o.restart(m) // a clean stop writes a table
	}
	if losesOnlyCopy || mayNotStart {
		backUpTo(bucket)(o, nil)
	}

	// The log shows the names of secrets. Damage to its last entry would look like a write that a crash interrupted.
	marker := fmt.Sprint("damage-marker-", o.next())
	o.retry("PUT", "secret/"+marker, object{"value": 1}, nil)
	checkSameData(o)
	writeSecret(o, o.current())
	checkSameData(o)

	if whileOff {
		m.stop()
	}
	file := damage(m, kind, marker)
	o.logf("    %s (active: %t, off: %t)", file, m == o.active, whileOff)

	if whileOff {
		if refusal := startDamaged(m); refusal != nil {
			o.refused("start with a damaged file", refusal)
			replaceDamaged(o, m)
			return
		}
	}
	if losesOnlyCopy {
		awaitDamageReported(o, m, file)
		replaceDamaged(o, m)
		return
	}

	watchReads(o, []*machine{m}, func() {
		if isImpatient { // the owner may replace the node before it has repaired itself
			obeyUntilOK(o)
		} else {
			awaitRepair(o, m, file)
		}
	})
	deleteSavedCopies(o)
	m.powerOff() // the report has said that it will come back
	o.startAll()
}

// damage inverts a byte in the oldest matching file, and returns its path. In the log, that byte is in the marker.
func damage(m *machine, kind, marker string) (path string) {
	m.site.await("damage "+kind+" of "+m.name, func() error { // a compaction may delete the file meanwhile
		for _, path = range m.storageFiles(kind) {
			content, err := os.ReadFile(path)
			if err != nil {
				return err
			}

			offset := 10 // in a table's first data block, or the manifest's JSON
			if kind == logFiles {
				offset = bytes.Index(content, []byte(marker))
			}
			if offset >= 0 && offset < len(content) {
				return writeByte(path, offset, ^content[offset])
			}
		}
		return errors.New("no file has the data")
	})
	return path
}

func writeByte(path string, offset int, value byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	_, err = file.WriteAt([]byte{value}, int64(offset))
	return errors.Join(err, file.Close())
}

// wasCompacted reports whether Pebble has replaced a table. It may have read the table before the damage, or from its cache.
func wasCompacted(file string) bool {
	_, fileErr := os.Stat(file)
	_, dirErr := os.Stat(filepath.Dir(file))
	return filepath.Ext(file) == ".sst" && fileErr != nil && dirErr == nil
}

// startDamaged returns when the server responds, or has exited.
func startDamaged(m *machine) (refusal error) {
	m.launch()
	awaitStart(m)
	if m.process != nil {
		return nil
	}
	return errors.New(m.exitError())
}

// awaitDamageReported uses the CLI, which also reports on a node that cannot serve. The damage may be in its keyring.
func awaitDamageReported(o *owner, m *machine, file string) {
	o.site.await(m.name+" must report its damaged table", func() error {
		_ = m.unseal(o.keys.manualShares())

		_, err := o.site.cli(o.token, "operator", "doctor", "-address="+m.addr(), "-format=json")
		if mentions(err, `"data_damaged"`) || wasCompacted(file) {
			return nil
		}
		return fmt.Errorf("the doctor: %v", err)
	})
}

func awaitRepair(o *owner, m *machine, file string) {
	o.site.await(m.name+" must repair itself, and report that", func() error {
		o.settle()
		if check := readCheck(o, doctor.Power); hasFinding(check, "data_damaged", m) {
			return fmt.Errorf("%+v", check)
		}

		check := readCheck(o, doctor.Resources)
		if hasFinding(check, "data_repaired", m) {
			o.reached(repairedDamage)
			return nil
		}
		if wasCompacted(file) {
			return nil
		}
		return fmt.Errorf("%+v", check)
	})
	awaitCaughtUp(o)
}

// replaceDamaged leaves the decision to the doctor if the other nodes have a quorum.
// Otherwise m gets an empty disk, and the data from its peer or from the bucket.
func replaceDamaged(o *owner, m *machine) {
	o.reached(fatalDamage)
	if len(o.nodes) > 2 {
		o.site.await("the advice must replace "+m.name, func() error {
			findings := obey(o)
			if m.process == nil {
				return fmt.Errorf("%+v", findings)
			}
			return nil
		})
		return
	}

	obey(o)
	if len(o.nodes) > 1 {
		m.replaceDisk()
		rejoin(o, m)
		return
	}

	replaceAllDisks(o)
	o.lost = nil // its disk does not work
	restoreCluster(o, findSchedule(o, bucket))
}

const identityAction = "damage identity files for a while"

// damageIdentities makes the identity of one, two or all nodes unreadable, as a bad mount or a faulty copy would.
// The files come back later, so every node that has kept its data is then whole again.
func damageIdentities(o *owner, c *choice) {
	reboots, cutsShort := c.flip(), c.flip()
	first := o.pickNode(c)
	count := []int{1, len(o.nodes), min(2, len(o.nodes))}[c.of(3)]
	if isMissing := c.flip(); isMissing && len(o.nodes) >= 3 {
		loseIdentity(o, first)
		return
	}

	damaged := append([]*machine{first}, o.without(first)...)[:count]
	o.logf("    of %v, while %s is active (reboot: %t, cut short: %t)", damaged, o.active, reboots, cutsShort)
	writeSecret(o, o.current())
	awaitCaughtUp(o)

	var repairs []func()
	for _, m := range damaged {
		if reboots {
			m.powerOff()
		}
		repairs = append(repairs, damageIdentity(m, cutsShort))
	}
	if reboots {
		for _, m := range damaged {
			m.launch()
		}
	}
	if healthy := o.without(damaged...); len(healthy) >= o.quorum() && reboots {
		o.awaitActive("the other nodes must serve", healthy)
	}

	obey(o)
	if reboots && cutsShort && count == len(o.nodes) && count > 1 {
		o.reached(allRefuseToStart)
	}

	o.logf("    the files come back")
	for _, repair := range repairs {
		repair()
	}
	obeyUntilOK(o)
}

// loseIdentity deletes the file, so the owner replaces the node by the runbook. If that is refused, the file comes back.
func loseIdentity(o *owner, m *machine) {
	o.logf("    that of %s is missing", m)
	writeSecret(o, o.current())
	awaitCaughtUp(o)

	path := filepath.Join(m.data(), "node-identity.pem")
	content, err := os.ReadFile(path)
	o.site.must(errors.Join(err, os.Remove(path)))

	o.halfReplaced = nil
	if isReplaced := followRunbook(o, m, "docs/operations/nodes.md#replace-or-rejoin-a-node", true); !isReplaced {
		if o.halfReplaced != nil {
			o.t.Fatalf("invariant 12: the runbook has stranded %s: %v", m, o.halfReplaced)
		}
		o.site.must(atomicfile.Write(path, content, 0o600))
	}
	obeyUntilOK(o)
}

// damageIdentity returns a function that brings the file back, unless the owner has moved or removed the damaged one.
func damageIdentity(m *machine, cutsShort bool) (repair func()) {
	path := filepath.Join(m.data(), "node-identity.pem")
	content, err := os.ReadFile(path)
	m.site.must(err)

	short := content[:len(content)/3]
	if cutsShort {
		m.site.must(os.WriteFile(path, short, 0o600))
	} else { // root ignores permissions
		m.site.must(errors.Join(os.Remove(path), os.Mkdir(path, 0o700)))
	}

	return func() {
		now, err := os.ReadFile(path)
		if bytes.Equal(now, short) || errors.Is(err, syscall.EISDIR) {
			m.site.must(errors.Join(os.Remove(path), atomicfile.Write(path, content, 0o600))) // a later fault may lose unsynced files
		}
	}
}
