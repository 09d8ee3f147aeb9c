package kv

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUseStatuses(t *testing.T) {
	var vectors struct {
		Now     time.Time
		Current struct {
			Version string
			Written time.Time
		}
		Resource reportedResource // each case overrides some fields
		Cases    []struct {
			Name        string
			Unversioned bool
			Resource    json.RawMessage
			Want        []string
		}
	}
	file, err := os.ReadFile("testdata/uses.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(file, &vectors); err != nil || len(vectors.Cases) == 0 {
		t.Fatalf("%d cases, error %v", len(vectors.Cases), err)
	}

	for _, c := range vectors.Cases {
		report := usesReport{Resources: []reportedResource{vectors.Resource}}
		if err := json.Unmarshal(c.Resource, &report.Resources[0]); err != nil {
			t.Fatal(err)
		}
		if !c.Unversioned {
			report.current = currentVersion{vectors.Current.Version, vectors.Current.Written}
		}

		var got []string
		for _, u := range report.uses(vectors.Now) {
			got = append(got, fmt.Sprintf("%s | %s | %s", u.fullName(), u.Status, u.Message))
		}
		if !slices.Equal(got, c.Want) {
			t.Errorf("%s:\n%s\nwant:\n%s", c.Name, strings.Join(got, "\n"), strings.Join(c.Want, "\n"))
		}
	}
}

func TestReportsSettle(t *testing.T) {
	takeover := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name            string
		complete        bool
		written, waited time.Duration
		want            bool
	}{
		{"long after a failover", true, -time.Hour, 0, true},
		{"written before the failover", false, -time.Second, time.Minute, false},
		{"written since, but operators have had no time", false, time.Second, time.Second, false},
		{"written since", false, time.Second, reportDelay, true},
	} {
		report := usesReport{Since: takeover, Complete: c.complete, current: currentVersion{"4", takeover.Add(c.written)}}
		if got := report.isSettled(c.waited); got != c.want {
			t.Errorf("%s: settled is %t", c.name, got)
		}
	}
}
