package sys_test

import (
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestConsumersInAChildNamespaceNeedItsPermission(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
		s.Must(s.Root, engine.Update, "team/sys/kubernetes/report", reportOf("prod", "i", true, resource("inside", "secret/data/db")))

		const parent = `path "sys/kubernetes/consumers/*" { capabilities = ["read"] }`
		const child = `path "team/sys/kubernetes/consumers/*" { capabilities = ["read"] }`
		for rules, want := range map[string]float64{parent: 0, parent + "\n" + child: 1} {
			_, about := consumers(t, s.Must(s.Grant("viewer", rules), engine.Read, "sys/kubernetes/consumers/team/secret/data/db", ""))
			if about["total"] != want {
				t.Errorf("%v resources are visible with %s", about["total"], rules)
			}
		}
	})
}
