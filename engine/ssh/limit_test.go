package ssh

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/engine"
	"golang.org/x/crypto/ssh"
)

func TestKeyIDIsBounded(t *testing.T) {
	public, _, _, _, err := ssh.ParseAuthorizedKey([]byte(edKey))
	if err != nil {
		t.Fatal(err)
	}
	params := caParams{KeyIDFormat: strings.Repeat("{{token_display_name}}", 1000)}
	if _, err := params.keyID("web", "", public, engine.Caller{DisplayName: strings.Repeat("x", 1000)}); err == nil || !strings.Contains(err.Error(), "key_id_format") {
		t.Errorf("a key ID of 1 MB: %v", err)
	}
}
