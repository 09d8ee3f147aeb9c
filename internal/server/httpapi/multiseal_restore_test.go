package httpapi_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/cluster/verify"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func lostWithSeals(t *testing.T, seals ...seal.Named) backup {
	t.Helper()
	n := foundedNode(t, severalSeals(seals...))
	n.data = n.save(n.root)
	n.stop()
	return n.backup
}

func TestSharesOpenASnapshotOnANewMachine(t *testing.T) {
	t.Parallel()
	kms := newKeyService("kms").as("a", "1")
	b := lostWithSeals(t, newKeyService("tpm").as("tpm", "device"), kms, sharesSeal)
	other := lostWithSeals(t, kms, sharesSeal)

	snap, err := verify.Open(t.Context(), bytes.NewReader(b.data))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := snap.UnsealWithShares(t.Context(), other.keys); !errors.Is(err, verify.ErrWrongKeys) {
		t.Errorf("verify with another cluster's shares: %v", err)
	}
	if _, err := snap.UnsealWithShares(t.Context(), b.keys[2:]); err != nil {
		t.Fatal(err)
	}
	if report, err := snap.Verify(t.Context()); err != nil || len(report.Seal.Seals) != 3 {
		t.Errorf("verify: %+v, %v", report, err)
	}

	for opensBy, config := range map[string]unseal.Options{
		"":    {},
		"tpm": severalSeals(newKeyService("tpm").as("tpm", "device"), sharesSeal),
		"a":   severalSeals(kms, sharesSeal),
	} {
		n := emptyNode(t, config)
		n.backup = b
		n.restore(200, "with that cluster's key shares", "snapshot", "", b.data)
		n.give(other.keys, "", 400, "unseal failed") // and no seal opens an upload by itself
		n.opensByShares()
		if n.reboot(config); opensBy != "" {
			n.opensBy(opensBy)
		}
	}
}

func TestEmptyServerRefusesASnapshotThatNoSealOpens(t *testing.T) {
	t.Parallel()
	kms := newKeyService("kms").as("a", "1")
	b := lostWithSeals(t, newKeyService("tpm").as("tpm", "device"), kms)
	n := emptyNode(t, severalSeals(newKeyService("tpm").as("tpm", "device"), newKeyService("kms").as("a", "1")))
	n.restore(400, "none of this server's seals can decrypt the snapshot", "snapshot-force", "", b.data)
	n.wantEmpty()
	n.awaitLog("one of the seals cannot decrypt the snapshot's key: seal=a")
	if strings.Contains(n.log.String(), "unhealthy") {
		t.Error("a foreign snapshot made a seal look unhealthy")
	}
	n.reboot(singleSeal(kms))
	n.restore(200, "recovery keys", "snapshot", "", b.data)
	n.backup = b
	n.opensByShares()
}

func TestRestoreBlockWithSeveralSeals(t *testing.T) {
	t.Parallel()
	s3, kms := s3test.New(t), newKeyService("kms").as("a", "1")
	b := lostWithSeals(t, newKeyService("tpm").as("tpm", "device"), kms, sharesSeal)
	store(t, s3, b.data)
	newTPM := newKeyService("tpm").as("tpm", "device")

	n := emptyNode(t, severalSeals(newTPM, kms, sharesSeal), restoreBlock(s3))
	n.backup = b
	n.opensBy("a")
	n.awaitHealth("tpm, a, shamir")

	n = emptyNode(t, severalSeals(newTPM, sharesSeal), restoreBlock(s3))
	n.backup = b
	n.awaitStatus(`"state":"restored"`)
	n.opensByShares()

	// A server with only auto seals must refuse a planted snapshot that has its own key shares.
	n = emptyNode(t, severalSeals(newTPM, newKeyService("kms").as("a", "1")), restoreBlock(s3))
	n.awaitLog("To decrypt the snapshot with key shares, add seal")
	n.want(200, `"initialized":false`, "GET", "sys/seal-status", "", "")
}
