package checkup

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
)

func TestOneReadingForEachDisk(t *testing.T) {
	dirs := []string{t.TempDir(), t.TempDir()}

	var local doctor.Local
	New(Config{}).checkDisks(t.Context(), dirs, &local)

	if len(local.Disks) != 1 || local.Disks[0].Name != dirs[0] || !strings.Contains(local.Disks[0].Text, dirs[1]) {
		t.Errorf("the readings are %+v", local.Disks)
	}
}
