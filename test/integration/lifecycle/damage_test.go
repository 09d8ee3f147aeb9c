//go:build integration

package lifecycle

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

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

	watchReads(o, []*machine{m}, func() { awaitRepair(o, m, file) })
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

// startDamaged returns when the server responds, or has exited with the advice to replace its data.
func startDamaged(m *machine) (refusal error) {
	m.launch()
	m.site.await("start "+m.name, func() error {
		select {
		case <-m.process.Exited():
			refusal = m.process.Failure()
			return nil
		default:
			return m.call("", "GET", "sys/seal-status", nil, nil)
		}
	})

	if refusal != nil && !mentions(refusal, "move this node's storage directory elsewhere") {
		m.site.t.Fatalf("a damaged node that does not start must say what to do: %v", refusal)
	}
	return refusal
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

// replaceDamaged gives m an empty disk. It gets the data from its peers, or else from the bucket.
func replaceDamaged(o *owner, m *machine) {
	o.reached(fatalDamage)
	if len(o.nodes) > 1 {
		m.replaceDisk()
		rejoin(o, m)
		return
	}

	replaceAllDisks(o)
	o.lost = nil // its disk does not work
	restoreCluster(o, findSchedule(o, bucket))
}
