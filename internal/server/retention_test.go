package server

import (
	"os"
	"regexp"
	"testing"
	"time"
)

func TestMinRetention(t *testing.T) {
	golden, err := os.ReadFile("../../test/integration/charts/testdata/vault/recommended/golden.yaml")
	if err != nil {
		t.Fatal(err)
	}
	restore := string(regexp.MustCompile(`(?s)restore "aws-s3" \{.*?\}\n`).Find(golden))
	audit := string(regexp.MustCompile(`(?s)audit "file" .*?\}\n`).Find(golden))
	t.Setenv("BACKUP_URL", "s3://backups")

	for text, want := range map[string]time.Duration{
		restore:                         0,
		audit:                           0,
		restore + audit:                 7 * 24 * time.Hour,
		`snapshot_min_retention = "2d"`: 48 * time.Hour,
		`snapshot_min_retention = "1h"`: time.Hour,
		restore + audit + `snapshot_min_retention = 0`: 0,
	} {
		c, err := loadText(t, "c.hcl", declareListener+text)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.minRetention(); got != want {
			t.Errorf("got %v, want %v for:\n%s", got, want, text)
		}
	}

	for _, value := range []string{`""`, `"-1h"`, `"a week"`, `7`, `"7"`, `"59m"`} {
		if _, err := loadText(t, "c.hcl", declareListener+"snapshot_min_retention = "+value); err == nil {
			t.Errorf("%s was accepted", value)
		}
	}
}
