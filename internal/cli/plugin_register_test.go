package cli

import (
	"strings"
	"testing"
)

func TestPluginRegistration(t *testing.T) {
	const at = "sys/plugins/catalog/secret/p"
	cmd := func(line string) []string { return strings.Fields("plugin " + line) }
	runGolden(t, []goldenCase{
		{args: cmd("register -sha256=ab -version=1.0.0 -args=a,b -args=c -env=A=1,B=2 secret p"), answers: map[string]answer{"PUT " + at: noContent},
			stdout: "Success! Registered plugin: p\n",
			sent:   []string{"PUT " + at + ` {"type":"secret","args":["a,b","c"],"command":"p","sha256":"ab","version":"1.0.0","env":["A=1,B=2"]}`}},
		{args: cmd("register secret p"), code: 1, stderr: "-sha256 is missing: pass the checksum that sha256sum prints for the binary\n", sent: []string{}},
		{args: cmd("register -sha256=ab x p"), code: 2, stderr: "Error parsing type \"x\": it must be auth, secret or database\n", sent: []string{}},
		{args: cmd("register -oci_image=i secret p"), code: 1, stderr: "Cannot use -oci_image: " + noContainerPlugins + "\n", sent: []string{}},
		{args: cmd("runtime list -type=container"), code: 1, stderr: "Cannot manage plugin runtimes: " + noContainerPlugins + "\n"},
		{args: cmd("deregister -version=v1.0.0 secret p"), answers: map[string]answer{"GET " + at: {403, `{"errors":["permission denied"]}`}, "DELETE " + at: noContent},
			stdout: "Success! Deregistered secret plugin: p\n", sent: []string{"GET " + at + "?version=v1.0.0", "DELETE " + at + "?version=v1.0.0"}},
		{args: cmd("deregister secret p"), stdout: "Nothing to remove: the catalog has no secret plugin \"p\" with version \"\"\n", sent: []string{"GET " + at}},
		{name: "built in", args: cmd("deregister secret p"), answers: map[string]answer{"GET " + at: ok(`{"data":{"builtin":true}}`)},
			code: 2, stderr: "Cannot deregister secret plugin \"p\": it is built into the server\n", sent: []string{"GET " + at}},
		{args: cmd("deregister -output-policy secret p"), stdout: "path \"" + at + "\" {\n  capabilities = [\"delete\", \"sudo\"]\n}\n", sent: []string{}},
	})
}

func TestPluginReload(t *testing.T) {
	const at = "sys/plugins/reload/"
	cmd := func(line string) []string { return strings.Fields("plugin " + line) }
	id := ok(`{"data":{"reload_id":"r1"}}`)
	answers := map[string]answer{"PUT " + at + "unknown/p": id, "PUT " + at + "auth/p": id, "PUT " + at + "backend": id,
		"GET " + at + "backend/status?reload_id=r1": ok(`{"data":{"results":{"n1":{"timestamp":"2026-01-02T03:04:05Z","error":""}}}}`)}
	runGolden(t, []goldenCase{
		{args: cmd("reload -plugin=p"), answers: answers, stdout: "Success! Reloaded plugin: p\n", sent: []string{"PUT " + at + "unknown/p {}"}},
		{args: cmd("reload -plugin=p -type=auth -scope=global"), answers: answers, stdout: "Success! Reloading plugin: p, reload_id: r1\n",
			sent: []string{"PUT " + at + `auth/p {"scope":"global"}`}},
		{args: cmd("reload -namespace=a -plugin=p"), answers: answers, stdout: "Success! Reloaded plugin: p\n",
			sent: []string{"PUT " + at + `backend {"plugin":"p","mounts":null,"scope":""}`}},
		{args: cmd("reload -mounts=a,b"), answers: answers, stdout: "Success! Reloaded mounts: [a b]\n",
			sent: []string{"PUT " + at + `backend {"plugin":"","mounts":["a","b"],"scope":""}`}},
		{args: cmd("reload"), code: 1, stderr: "Pass either -plugin or -mounts\n"},
		{args: cmd("reload -plugin=p -mounts=a"), code: 1, stderr: "Pass either -plugin or -mounts\n"},
		{args: cmd("reload -type=auth -mounts=a"), code: 1, stderr: "-type applies only to -plugin: omit -type when you use -mounts\n"},
		{args: cmd("reload -plugin=p -scope=x"), code: 1, stderr: "Invalid -scope \"x\": use \"global\", or omit the flag\n"},
		{args: cmd("reload-status r1"), answers: answers, stdout: `Time        Participant    Success    Message
----        -----------    -------    -------
03:04:05    n1             true       n/a
`},
	})
}
