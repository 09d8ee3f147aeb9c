package transform

import "testing"

func TestPatternsAndPasses(t *testing.T) {
	if _, err := Patterns([]string{"("}); err == nil {
		t.Error("an invalid pattern compiles")
	}
	patterns, err := Patterns([]string{"^db_", "password"})
	if err != nil {
		t.Fatal(err)
	}

	includes, excludes := patterns[:1], patterns[1:]
	for key, want := range map[string]bool{"db_user": true, "db_password": false, "other": false} {
		if Passes(key, includes, excludes) != want {
			t.Errorf("%s: want %t", key, want)
		}
	}
	if !Passes("other", nil, excludes) {
		t.Error("a key does not pass without includes")
	}
}
