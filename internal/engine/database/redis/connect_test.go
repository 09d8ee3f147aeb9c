package redis

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

func TestHostLength(t *testing.T) {
	for length, valid := range map[int]bool{253: true, 254: false} {
		if _, err := Open(dbms.Settings{Username: "u", Password: "p", Redis: dbms.Redis{Host: strings.Repeat("a", length), Port: 6379}}); (err == nil) != valid {
			t.Errorf("%d characters: %v", length, err)
		}
	}
}
