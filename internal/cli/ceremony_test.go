package cli

import "testing"

func TestCeremonyCommands(t *testing.T) {
	idle := ok(`{"nonce":"","started":false,"progress":0,"required":3,"complete":false,"otp_length":28}`)
	running := ok(`{"nonce":"n-1","started":true,"t":2,"n":3,"progress":1,"required":3,"complete":false,"otp_length":28}`)
	runGolden(t, []goldenCase{
		{args: []string{"operator", "rotate"}, answers: map[string]answer{"POST sys/rotate": noContent,
			"GET sys/key-status": ok(`{"data":{"term":2,"install_time":"2026-01-02T03:04:05Z","encryptions":7}}`)},
			stdout: "Success! Rotated key\n\nKey Term            2\nInstall Time        02 Jan 26 03:04 UTC\nEncryption Count    7\n"},
		{args: []string{"operator", "generate-root", "-decode=IAIJEA", "-otp=HTzh"}, stdout: "hVsx\n"},
		{args: []string{"operator", "generate-root", "-decode=IAIJEA"}, code: 1, stderr: "-decode needs -otp: pass the one-time password that -init printed\n"},
		{args: []string{"operator", "generate-root", "-decode=IAIJEA", "-otp=x"}, code: 1, stderr: "Error decoding the token: it has 4 characters and the OTP has 1, but their lengths must match\n"},
		{args: []string{"operator", "generate-root", "-cancel"}, answers: map[string]answer{"DELETE sys/generate-root/attempt": noContent},
			stdout: "Success! No root token is being generated now.\n"},
		{name: "no generation", args: []string{"operator", "generate-root", "k"}, answers: map[string]answer{"GET sys/generate-root/attempt": idle}, code: 1,
			stderr: "No root token generation is in progress: start one with -init. If one was started earlier, a failover or a restart may have canceled it.\n"},
		{name: "several attempts", args: []string{"operator", "generate-root", "k"}, code: 1,
			answers: map[string]answer{"GET sys/generate-root/attempt": ok(`{"nonce":"","started":true}`)},
			stderr:  "Pass the -nonce that -init printed, because several attempts are in progress. If you hold enough keys yourself, use -all-keys.\n"},
		{name: "all keys for an earlier release", args: []string{"operator", "generate-root", "-all-keys"}, stdin: "a\nb\nc\n", stdout: "hVsx\n",
			answers: map[string]answer{"GET sys/generate-root/attempt": idle, "PUT sys/generate-root/attempt": ok(`{"nonce":"n-1","otp":"HTzh"}`),
				"PUT sys/generate-root/update": ok(`{"complete":true,"encoded_token":"IAIJEA"}`)}},
		{name: "the policy for a share", args: []string{"operator", "generate-root", "-output-policy", "-nonce=n-1", "k"},
			stdout: "path \"sys/generate-root/update\" {\n  capabilities = [\"create\", \"update\", \"sudo\"]\n}\npath \"sys/generate-root/attempt\" {\n  capabilities = [\"read\", \"sudo\"]\n}\n"},
		{name: "a share from stdin", args: []string{"operator", "generate-root", "-nonce=n-1", "-"}, stdin: "share\n",
			answers: map[string]answer{"GET sys/generate-root/attempt": running, "PUT sys/generate-root/update": running},
			stdout:  "Nonce         n-1\nStarted       true\nProgress      1/3\nComplete      false\nOTP Length    28\n",
			sent:    []string{"GET sys/generate-root/attempt", `PUT sys/generate-root/update {"key":"share","nonce":"n-1"}`}},
		{args: []string{"operator", "rekey", "-status"}, answers: map[string]answer{"GET sys/rekey/init": running},
			stdout: "Key                      Value\n---                      -----\nNonce                    n-1\nStarted                  true\nRekey Progress           1/3\nNew Shares               3\nNew Threshold            2\nVerification Required    false\n"},
		{args: []string{"operator", "rekey", "-target=recovery", "-cancel"}, answers: map[string]answer{"DELETE sys/rekey/init": noContent},
			stdout: "Success! No rekey is running now, and the current keys stay valid.\n"},
		{args: []string{"operator", "rekey", "-target=moon", "-status"}, code: 1, stderr: "Unknown target: moon (valid: barrier, recovery)\n"},
		{name: "the last share", args: []string{"operator", "rekey", "-nonce=n-1", "k"},
			answers: map[string]answer{"PUT sys/rekey/update": ok(`{"nonce":"n-1","complete":true,"keys":["aa"],"keys_base64":["qg=="]}`)},
			stdout:  "Key 1: qg==\n\nOperation nonce: n-1\n\nSave these key shares now, and give each share to a different person.\n\nThe new keys have replaced the old ones. To restore an earlier snapshot on a new\ncluster, you still need the old keys, so keep them as long as those snapshots.\n",
			sent:    []string{`PUT sys/rekey/update {"key":"k","nonce":"n-1"}`}},
		{name: "verified", args: []string{"operator", "rekey", "-verify", "-nonce=v-1", "k"}, answers: map[string]answer{"PUT sys/rekey/verify": ok(`{"nonce":"v-1","complete":true}`)},
			stdout: "Success! The new keys are verified and have replaced the old ones.\n"},
	})
}

func TestSharesNeverMoveToAStrangersAttempt(t *testing.T) {
	const public = "mine" + publicNonceSuffix

	for _, c := range []struct{ shown, saved, want string }{
		{public, "mine-secret", "mine-secret"},
		{"", "mine-secret", "mine-secret"},
		{public, "", public},
		{"with-a-token", "mine-secret", "with-a-token"},
		{"theirs" + publicNonceSuffix, "mine-secret", ""},
	} {
		if got, err := chooseRootNonce(c.shown, c.saved); got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}
