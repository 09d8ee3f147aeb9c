package admin

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestNamespace(t *testing.T) {
	const created = `{"data":{"id":"A1b2C","path":"team-a/","custom_metadata":{"owner":"ada"}}}`
	table := "Key                Value\n---                -----\ncustom_metadata    map[owner:ada]\nid                 A1b2C\npath               team-a/\n"
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"namespace", "create", "-custom-metadata=owner=ada", "team-a/"},
		Responses: map[string]clitest.Response{"PUT sys/namespaces/team-a": clitest.OK(created)},
		Stdout:    table,
		Sent:      []string{`PUT sys/namespaces/team-a {"custom_metadata":{"owner":"ada"}}`},
	}, {
		Args:      []string{"namespace", "create", "-field=id", "team-a"},
		Responses: map[string]clitest.Response{"PUT sys/namespaces/team-a": clitest.OK(created)},
		Stdout:    "A1b2C",
		Sent:      []string{`PUT sys/namespaces/team-a {"custom_metadata":null}`},
	}, {
		Args:      []string{"namespace", "patch", "-custom-metadata=a=b", "-remove-custom-metadata=c", "team-a"},
		Responses: map[string]clitest.Response{"PATCH sys/namespaces/team-a": clitest.OK(created)},
		Stdout:    table,
		Sent:      []string{`PATCH sys/namespaces/team-a {"custom_metadata":{"a":"b","c":null}}`},
	}, {
		Args:      []string{"namespace", "lookup", "team-a"},
		Responses: map[string]clitest.Response{"GET sys/namespaces/team-a": clitest.OK(created)},
		Stdout:    table,
		Sent:      []string{"GET sys/namespaces/team-a"},
	}, {
		Args:      []string{"namespace", "lookup", "none"},
		Responses: map[string]clitest.Response{"GET sys/namespaces/none": {Status: 404, Body: `{"errors":[]}`}},
		Code:      2,
		Stderr:    "Namespace not found\n",
		Sent:      []string{"GET sys/namespaces/none"},
	}, {
		Args:      []string{"namespace", "list"},
		Responses: map[string]clitest.Response{"GET sys/namespaces?list=true": clitest.OK(`{"data":{"keys":["a/","b/"],"key_info":{}}}`)},
		Stdout:    "Keys\n----\na/\nb/\n",
	}, {
		Args:      []string{"namespace", "list", "-detailed"},
		Responses: map[string]clitest.Response{"GET sys/namespaces?list=true": clitest.OK(`{"data":{"keys":["a/"],"key_info":{"a/":{"id":"A1b2C","path":"a/","custom_metadata":{}}}}}`)},
		Stdout:    "Path    ID       Custom Metadata\n----    --       ---------------\na/      A1b2C    map[]\n",
	}, {
		Args:      []string{"namespace", "delete", "team-a"},
		Responses: map[string]clitest.Response{"DELETE sys/namespaces/team-a": clitest.NoContent},
		Stdout:    "Success! Namespace deleted at: team-a/\n",
		Sent:      []string{"DELETE sys/namespaces/team-a"},
	}, {
		Args:      []string{"namespace", "lock", "team-a/sub"},
		Responses: map[string]clitest.Response{"PUT sys/namespaces/api-lock/lock/team-a/sub": clitest.OK(`{"data":{"unlock_key":"k"}}`)},
		Stdout:    "Key           Value\n---           -----\nunlock_key    k\n",
		Sent:      []string{"PUT sys/namespaces/api-lock/lock/team-a/sub null"},
	}, {
		Args:      []string{"namespace", "unlock", "-unlock-key=k"},
		Responses: map[string]clitest.Response{"PUT sys/namespaces/api-lock/unlock": clitest.NoContent},
		Stdout:    "Success! The namespace is unlocked\n",
		Sent:      []string{`PUT sys/namespaces/api-lock/unlock {"unlock_key":"k"}`},
	}})
}
