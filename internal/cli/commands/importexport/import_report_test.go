package importexport

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

func TestImportReportText(t *testing.T) {
	r := mountimport.NewReport(true)
	r.Mounts, r.Counts["tokens"] = []mountimport.Mount{{Path: "kv/", Type: "kv", Records: 2}}, 3
	r.Counts["tokens that had ended"] = 1
	r.Note("sys/audit/file", "enable it")
	const imported = "Path    Type    Records\n----    ----    -------\nkv/     kv      2\n\ntokens: 3\nexpired or revoked tokens, skipped: 1\n\n"
	const notes, dry = "Notes and next steps:\n  sys/audit/file: enable it\n\n", "This was a dry run: nothing was changed."
	if got := describeImport(r); got != imported+"Nothing is lost.\n\n"+notes+dry {
		t.Errorf("without losses:\n%s", got)
	}
	for i := range 100 {
		r.AddLoss(fmt.Sprint("kv/", i), "gone")
	}
	r.Alert("auth/a/", "withheld")
	r.AddLoss("nomad/", "no such engine")
	r.Alert("auth/b/", "withheld")
	want := "Read this first. These losses affect security:\n  auth/a/: withheld\n  auth/b/: withheld\n\n" + imported +
		"Lost:\n  kv/0, kv/1, kv/2 and 97 more: gone\n  nomad/: no such engine\n\n" + notes + "Losses that affect security: 2. They are at the top of this report.\n\n" + dry
	if got := describeImport(r); got != want {
		t.Errorf("with losses:\n%s", got)
	}
}
