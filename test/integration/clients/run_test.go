//go:build clients

package clients

import "testing"

// `vault run` gives one program its secrets, and what the program says back: its output, exit code and end by a signal.
func TestRun(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	const in = "export VAULT_TOKEN=root; "
	s.runSteps(t, []step{
		{run: in + "vault kv put secret/app user=ada password='s3 $(cret)' >/dev/null && vault kv put secret/one key=1 >/dev/null"},
		{run: in + `vault run -env=PW=secret/app#password -env=ONE=secret/one -- sh -c 'echo "$PW $ONE $user"; exit 5' sh -format=x`, code: 5, stdout: "s3 $(cret) 1 \n"},
		{run: in + `user=x vault run -env=secret/app sh -c 'echo "$user"'`, stdout: "ada\n"},
		{run: in + "vault run -env=PW=secret/app#pasword -- true", code: 2, stderr: "secret/app has no field \"pasword\": its fields are password, user\n"},
		{run: in + "vault run -env=PW=secret/app -- true", code: 1, stderr: "secret/app has the fields password, user: choose one with -env=PW=secret/app#FIELD\n"},
		{run: in + "vault run -env=PW=secret/none#x -- true", code: 2, stderr: "No value found at secret/data/none\n"},
		{run: in + "vault run -env=PW=secret/app#user -- ./absent", code: 127, stderr: "the command cannot be run: {rest}"},
		{run: in + "vault run -- true", code: 1, stderr: "No secret was given: add -env=NAME=PATH#FIELD, such as -env=DB_PASSWORD=secret/app#password\n"},
	})
}

// What generate-config writes, the agent runs.
func TestAgentGenerateConfig(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	s.runSteps(t, []step{
		{run: "vault login root >/dev/null && vault kv put secret/team/db user=ada my-key='a \"b\"' >/dev/null && vault kv put secret/one key=1 >/dev/null"},
		{run: `vault agent generate-config -type=env-template -exec="sh show" -path=secret/one -path='secret/team/*' agent.hcl`,
			stdout: "Wrote agent.hcl. Start the agent with: vault agent -config=agent.hcl\n",
			stderr: "This configuration logs in with your own token. Before you deploy it, replace token_file with a method such as approle or kubernetes.\n"},
		{run: `vault agent generate-config -type=env-template -path=secret/one agent.hcl`, code: 1, stderr: "agent.hcl already exists: choose another file name, or remove the file\n"},
		{run: `echo 'echo "$ONE_KEY $DB_USER $DB_MY_KEY"; exit 3' >show && vault agent -config=agent.hcl -log-level=error`, code: 3, stdout: "1 ada a \"b\"\n"},
	})
}
