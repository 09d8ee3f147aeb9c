package raftstore

import (
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestRaftLoggerDropsOnlyPostponedSnapshots(t *testing.T) {
	var out strings.Builder
	logger := raftLogger{hclog.New(&hclog.LoggerOptions{Output: &out, DisableTime: true})}
	logger.Error("no snapshot", "error", raft.ErrNothingNewToSnapshot)
	logger.Error("no snapshot", "error", io.EOF)
	if want := "[ERROR] no snapshot: error=EOF\n"; out.String() != want {
		t.Errorf("logged %q, want %q", out.String(), want)
	}
}
