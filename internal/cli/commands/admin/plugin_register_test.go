package admin

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestPluginRegistration(t *testing.T) {
	const at = "sys/plugins/catalog/secret/p"
	cmd := func(line string) []string { return strings.Fields("plugin " + line) }
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: cmd("register -sha256=ab -version=1.0.0 -args=a,b -args=c -env=A=1,B=2 secret p"), Responses: map[string]clitest.Response{"PUT " + at: clitest.NoContent},
			Stdout: "Success! Registered plugin: p\n",
			Sent:   []string{"PUT " + at + ` {"type":"secret","args":["a,b","c"],"command":"p","sha256":"ab","version":"1.0.0","env":["A=1,B=2"]}`}},
		{Args: cmd("register secret p"), Code: 1, Stderr: "-sha256 is missing: pass the checksum that sha256sum prints for the binary\n", Sent: []string{}},
		{Args: cmd("register -sha256=ab x p"), Code: 2, Stderr: "Error parsing type \"x\": it must be auth, secret or database\n", Sent: []string{}},
		{Args: cmd("register -oci_image=i secret p"), Code: 1, Stderr: "Cannot use -oci_image: " + noContainerPlugins + "\n", Sent: []string{}},
		{Args: cmd("runtime list -type=container"), Code: 1, Stderr: "Cannot manage plugin runtimes: " + noContainerPlugins + "\n"},
		{Args: cmd("deregister -version=v1.0.0 secret p"), Responses: map[string]clitest.Response{"GET " + at: {Status: 403, Body: `{"errors":["permission denied"]}`}, "DELETE " + at: clitest.NoContent},
			Stdout: "Success! Deregistered secret plugin: p\n", Sent: []string{"GET " + at + "?version=v1.0.0", "DELETE " + at + "?version=v1.0.0"}},
		{Args: cmd("deregister secret p"), Stdout: "Nothing to remove: the catalog has no secret plugin \"p\" with version \"\"\n", Sent: []string{"GET " + at}},
		{Name: "built in", Args: cmd("deregister secret p"), Responses: map[string]clitest.Response{"GET " + at: clitest.OK(`{"data":{"builtin":true}}`)},
			Code: 2, Stderr: "Cannot deregister secret plugin \"p\": it is built into the server\n", Sent: []string{"GET " + at}},
		{Args: cmd("deregister -output-policy secret p"), Stdout: "path \"" + at + "\" {\n  capabilities = [\"delete\", \"sudo\"]\n}\n", Sent: []string{}},
	})
}

func TestPluginReload(t *testing.T) {
	const at = "sys/plugins/reload/"
	cmd := func(line string) []string { return strings.Fields("plugin " + line) }
	id := clitest.OK(`{"data":{"reload_id":"r1"}}`)
	answers := map[string]clitest.Response{"PUT " + at + "unknown/p": id, "PUT " + at + "auth/p": id, "PUT " + at + "backend": id,
		"GET " + at + "backend/status?reload_id=r1": clitest.OK(`{"data":{"results":{"n1":{"timestamp":"2026-01-02T03:04:05Z","error":""}}}}`)}
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: cmd("reload -plugin=p"), Responses: answers, Stdout: "Success! Reloaded plugin: p\n", Sent: []string{"PUT " + at + "unknown/p {}"}},
		{Args: cmd("reload -plugin=p -type=auth -scope=global"), Responses: answers, Stdout: "Success! Reloading plugin: p, reload_id: r1\n",
			Sent: []string{"PUT " + at + `auth/p {"scope":"global"}`}},
		{Args: cmd("reload -namespace=a -plugin=p"), Responses: answers, Stdout: "Success! Reloaded plugin: p\n",
			Sent: []string{"PUT " + at + `backend {"plugin":"p","mounts":null,"scope":""}`}},
		{Args: cmd("reload -mounts=a,b"), Responses: answers, Stdout: "Success! Reloaded mounts: [a b]\n",
			Sent: []string{"PUT " + at + `backend {"plugin":"","mounts":["a","b"],"scope":""}`}},
		{Args: cmd("reload"), Code: 1, Stderr: "Pass either -plugin or -mounts\n"},
		{Args: cmd("reload -plugin=p -mounts=a"), Code: 1, Stderr: "Pass either -plugin or -mounts\n"},
		{Args: cmd("reload -type=auth -mounts=a"), Code: 1, Stderr: "-type applies only to -plugin: omit -type when you use -mounts\n"},
		{Args: cmd("reload -plugin=p -scope=x"), Code: 1, Stderr: "Invalid -scope \"x\": use \"global\", or omit the flag\n"},
		{Args: cmd("reload-status r1"), Responses: answers, Stdout: `Time        Participant    Success    Message
----        -----------    -------    -------
03:04:05    n1             true       n/a
`},
	})
}
