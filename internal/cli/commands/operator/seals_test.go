package operator

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestSealsCommands(t *testing.T) {
	const plan = `"plan":[{"action":"add","name":"a","type":"static","key":"one\u001b[2K"},{"action":"remove","name":"b","type":"static","key":"two"}]`
	const planText = "Action    Seal    Type      Key\n------    ----    ----      ---\nadd       a       static    \"one\\x1b[2K\"\nremove    b       static    two\n\n"
	running := clitest.OK(`{"nonce":"n-1","started":true,"progress":1,"required":2,"warnings":["Careful."],` + plan + `}`)
	apply := func(args ...string) []string { return append([]string{"operator", "seals", "apply"}, args...) }
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: apply("share"), Code: 1, Sent: []string{},
			Stderr: "KEY needs -nonce, so that the key approves only a plan that you have seen. Use -init or -status to print the plan and its nonce. Or leave out KEY, and enter the key at the prompt.\n"},
		{Args: apply("-init", "-cancel"), Code: 1, Stderr: "Give only one of -init, -status, -cancel and KEY.\n"},
		{Args: apply("-cancel"), Responses: map[string]clitest.Response{"DELETE sys/seals/apply": clitest.NoContent}, Stdout: "Success! No change of seals is in progress.\n"},
		{Args: apply("-status"), Responses: map[string]clitest.Response{"GET sys/seals/apply": running},
			Stdout: planText + "Key         Value\n---         -----\nNonce       n-1\nProgress    1/2\n", Stderr: "WARNING! Careful.\n\n"},
		{Args: apply("-nonce=n-1", "-"), Stdin: "share\n",
			Responses: map[string]clitest.Response{"GET sys/seals/apply": running, "PUT sys/seals/update": clitest.OK(`{"complete":true,` + plan + `}`)},
			Stdout:    planText + "Success! The cluster's seals are now: a.\nTake a new snapshot. To restore an earlier snapshot on a new cluster, you still need the seals that were enrolled when it was taken.\n",
			Stderr:    "WARNING! Careful.\n\n", Sent: []string{"GET sys/seals/apply", `PUT sys/seals/update {"key":"share","nonce":"n-1"}`}},
		{Args: []string{"operator", "rekey", "-init", "-first"}, Code: 1, Stderr: "-first needs -init and -target=recovery.\n"},
	})
}
