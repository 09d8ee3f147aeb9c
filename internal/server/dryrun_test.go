package server

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestDryRunNeedsEveryOtherMember(t *testing.T) {
	up, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer up.Close()
	members := []vaultstorage.Server{{ID: "up", Address: up.Addr().String()}, {ID: "down", Address: freeport.Addr(t)}}
	if checkMembers(t.Context(), members[:1], "down") == nil {
		t.Error("a removed node passes")
	}
	for self, want := range map[string]string{"down": "<nil>", "up": `"down" is unreachable`, "": `"down" is unreachable`, "other": `no node "other"`} {
		if got := fmt.Sprint(checkMembers(t.Context(), members, self)); !strings.Contains(got, want) {
			t.Errorf("on node %q: %s, want %s", self, got, want)
		}
	}
}
