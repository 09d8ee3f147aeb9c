package events

import (
	"strings"
	"testing"
)

func TestFilterPatternsShareOneBudget(t *testing.T) {
	match := `data_path matches "` + strings.Repeat("a{999}", 5) + `"`
	if err := checkFilter(match); err != nil {
		t.Error(err)
	}
	if err := checkFilter(strings.Repeat(match+" or ", 15) + match); err == nil || !strings.Contains(err.Error(), "in total") {
		t.Errorf("16 large patterns: %v", err)
	}
}
