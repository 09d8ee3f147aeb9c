package cli

import "testing"

func TestSealsCommands(t *testing.T) {
	const plan = `"plan":[{"action":"add","name":"a","type":"static","key":"one\u001b[2K"},{"action":"remove","name":"b","type":"static","key":"two"}]`
	const planText = "Action    Seal    Type      Key\n------    ----    ----      ---\nadd       a       static    \"one\\x1b[2K\"\nremove    b       static    two\n\n"
	running := ok(`{"nonce":"n-1","started":true,"progress":1,"required":2,"warnings":["Careful."],` + plan + `}`)
	apply := func(args ...string) []string { return append([]string{"operator", "seals", "apply"}, args...) }
	runGolden(t, []goldenCase{
		{args: apply("share"), code: 1, sent: []string{},
			stderr: "KEY needs -nonce, so that the key approves only a plan that you have seen. Use -init or -status to print the plan and its nonce. Or leave out KEY, and enter the key at the prompt.\n"},
		{args: apply("-init", "-cancel"), code: 1, stderr: "Give only one of -init, -status, -cancel and KEY.\n"},
		{args: apply("-cancel"), answers: map[string]answer{"DELETE sys/seals/apply": noContent}, stdout: "Success! No change of seals is in progress.\n"},
		{args: apply("-status"), answers: map[string]answer{"GET sys/seals/apply": running},
			stdout: planText + "Key         Value\n---         -----\nNonce       n-1\nProgress    1/2\n", stderr: "WARNING! Careful.\n\n"},
		{args: apply("-nonce=n-1", "-"), stdin: "share\n",
			answers: map[string]answer{"GET sys/seals/apply": running, "PUT sys/seals/update": ok(`{"complete":true,` + plan + `}`)},
			stdout:  planText + "Success! The cluster's seals are now: a.\nTake a new snapshot. To restore an earlier snapshot on a new cluster, you still need the seals that were enrolled when it was taken.\n",
			stderr:  "WARNING! Careful.\n\n", sent: []string{"GET sys/seals/apply", `PUT sys/seals/update {"key":"share","nonce":"n-1"}`}},
		{args: []string{"operator", "rekey", "-init", "-first"}, code: 1, stderr: "-first needs -init and -target=recovery.\n"},
	})
}
