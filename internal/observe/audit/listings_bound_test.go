package audit

import (
	"fmt"
	"strings"
	"testing"
)

// The elided record of a list is always short, so its size cannot bound the answers that are kept.
func TestHugeElidedListsAreNotKept(t *testing.T) {
	for names, kept := range map[int]bool{1000: true, maxCachedListing / 4: false} {
		var l listings
		data := []byte(`{"keys":[` + strings.Repeat(`"a",`, names-1) + `"a"]}`)
		for range 2 {
			if got, want := l.append(nil, data, &walker{r: &recorder{}, elide: true}), fmt.Sprintf(`{"keys":%d}`, names); string(got) != want {
				t.Errorf("got %.40s, want %s", got, want)
			}
		}
		if got := l.find(data, &walker{}) != nil; got != kept {
			t.Errorf("%d names: kept %v, want %v", names, got, kept)
		}
	}
}
