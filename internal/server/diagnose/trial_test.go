package diagnose

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/server"
)

func TestChecksTrialData(t *testing.T) {
	storage := server.Storage{Type: "raft", Path: t.TempDir()}
	identity := member.Files{Dir: storage.TrialPath()}.IdentityPath()
	if err := os.Mkdir(storage.TrialPath(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(identity, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}

	on, off := true, false
	for trial, wants := range map[*bool][]string{
		&on:  {"runs in trial mode", identity},
		nil:  {"last ran in trial mode", identity},
		&off: {"none yet"},
	} {
		got := fmt.Sprint(checkStorage(t.Context(), &server.Config{Storage: storage, Trial: trial}))
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("want %q in %s", want, got)
			}
		}
	}
}
