package setup_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestKitFromATerminalApplies(t *testing.T) {
	t.Parallel()
	p := newPod(t, s3test.New(t).Access, "1")
	p.write(t, "recovery/NOTE", "optional")
	kit := p.onTerminal(t, "exec vault operator setup -dir=.", "typed: [\n")
	p.write(t, kitFile, kit)
	p.oneKit(t)

	cp := kubetest.New(t)
	kubectl := func(stdin, args string) string {
		t.Helper()
		cmd := cp.Kubectl(t.Context(), strings.Fields(args)...)
		cmd.Stdin = strings.NewReader(stdin)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("kubectl %s: %v\n%s", args, err, out)
		}
		return string(out)
	}
	apply := func(kit, flags string) {
		t.Helper()
		kubectl(kit, "apply -f - "+flags)
		data := kubectl("", "get secret vault-recovery -o jsonpath={.data}")
		if strings.Contains(data, "NOTE") != strings.Contains(kit, "NOTE") || !strings.Contains(data, "UNSEAL_KEY") {
			t.Fatalf("the Secret differs from the kit: %s", data)
		}
	}

	without := regexp.MustCompile(`  NOTE: .*\n`).ReplaceAllString(kit, "")
	released := strings.Replace(kit, "data: null", "", 1)
	kubectl("", "create secret generic vault-recovery --from-literal=NOTE=created")
	for _, kit := range []string{without, without, kit, kit, without, released + "\n" + released, without} {
		apply(kit, "")
	}

	kubectl("", "delete secret vault-recovery")
	apply(kit, "--server-side")
	apply(kit, "--server-side")
	apply(without, "")
}
