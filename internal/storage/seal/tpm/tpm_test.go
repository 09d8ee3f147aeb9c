package tpm

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func newSeal(t testing.TB, socket, pcrs string) *Seal {
	t.Helper()
	s, err := New(Config{Device: socket, PCRs: pcrs})
	if err != nil {
		t.Fatal(err)
	}
	s.timeout = time.Minute // for a busy machine
	return s
}

func wantError(t *testing.T, err, class error, text string) {
	t.Helper()
	if !errors.Is(err, class) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %q with %q", err, class, text)
	}
}

func TestSettings(t *testing.T) {
	for config, want := range map[Config]string{
		{}:                                    "device",
		{Device: "/dev/tpmrm1", PCRs: "7"}:    "device pcrs=7",
		{Device: "/dev//tpm0"}:                "device",
		{PCRs: " 7, 0,2,07"}:                  "device pcrs=0,2,7",
		{Device: "/run/swtpm/socket"}:         "socket",
		{Device: "/dev/shm/tpm0", PCRs: "11"}: "socket pcrs=11",
		{Device: "/dev/tpm0/../shm/tpm0"}:     "socket",
	} {
		if s, err := New(config); err != nil || s.Key() != want {
			t.Errorf("%+v: %+v, %v; want the key %q", config, s, err, want)
		}
	}
	for path, managed := range map[string]bool{"": true, "/dev/tpmrm1": true, "/dev/tpm0": false, "/run/tpmrm0": false} {
		if d := newSeal(t, path, "").device; d.managed != managed || path == "" && d.path != "/dev/tpmrm0" {
			t.Errorf("%q: %+v", path, d)
		}
	}
	for _, pcrs := range []string{" ", ",", "7,", "24", "-1", "263", "0+7", "0 7", "sha256:7", "0x7", "16", "7,23"} {
		if _, err := New(Config{PCRs: pcrs}); err == nil || !strings.HasPrefix(err.Error(), "pcrs: ") {
			t.Errorf("pcrs = %q: %v", pcrs, err)
		}
	}
	if _, err := New(Config{Device: "swtpm:path=/run/socket"}); err == nil {
		t.Error("a relative path is accepted")
	}
}
