package cli

import "testing"

func TestScanCommand(t *testing.T) {
	keys := OK(`{"data":{"keys":["a","b/c"]}}`)
	RunGolden(t, []GoldenCase{{
		Args:      []string{"scan", "secret/metadata/apps"},
		Responses: map[string]Response{"GET secret/metadata/apps": keys},
		Stdout:    "Keys\n----\na\nb/c\n",
	}, {
		Args:      []string{"scan", "-format=json", "old/"},
		Responses: map[string]Response{"GET old": keys},
		Stdout:    "[\n  \"a\",\n  \"b/c\"\n]\n",
	}, {
		Args:      []string{"scan", "none"},
		Responses: map[string]Response{},
		Code:      2,
		Stderr:    "No value found at none\n",
	}})
}

func TestMonitorCommand(t *testing.T) {
	RunGolden(t, []GoldenCase{{
		Args:      []string{"monitor", "-log-level=debug"},
		Responses: map[string]Response{"GET sys/monitor": {200, "one\ntwo\n"}},
		Stdout:    "one\ntwo\n",
	}})
}
