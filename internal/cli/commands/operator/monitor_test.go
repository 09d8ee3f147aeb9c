package operator

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestScanCommand(t *testing.T) {
	keys := clitest.OK(`{"data":{"keys":["a","b/c"]}}`)
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"scan", "secret/metadata/apps"},
		Responses: map[string]clitest.Response{"GET secret/metadata/apps": keys},
		Stdout:    "Keys\n----\na\nb/c\n",
	}, {
		Args:      []string{"scan", "-format=json", "old/"},
		Responses: map[string]clitest.Response{"GET old": keys},
		Stdout:    "[\n  \"a\",\n  \"b/c\"\n]\n",
	}, {
		Args:      []string{"scan", "none"},
		Responses: map[string]clitest.Response{},
		Code:      2,
		Stderr:    "No value found at none\n",
	}})
}

func TestMonitorCommand(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"monitor", "-log-level=debug"},
		Responses: map[string]clitest.Response{"GET sys/monitor": {Status: 200, Body: "one\ntwo\n"}},
		Stdout:    "one\ntwo\n",
	}})
}
