//go:build charts

package charts

import (
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

// TestHelm4RendersTheSame matters for Argo CD too, which renders with either version. The versions treat null values differently.
func TestHelm4RendersTheSame(t *testing.T) {
	t.Parallel()
	h := helmBinary(conda.Helm4(t))
	compare := func(c chart, args ...string) {
		want, err := c.template(t, args...)
		if err != nil {
			t.Fatal(err)
		}
		got, err := h.run(t, append([]string{"template"}, c.arguments(args)...)...)
		if err != nil {
			t.Fatal(err)
		}
		// objects cuts the line break before a separator, which may belong to a block scalar. Helm 4 prints a blank line there.
		if !reflect.DeepEqual(objects(t, got), objects(t, strings.ReplaceAll(want, "\n---", "\n\n---"))) {
			t.Errorf("Helm 4 renders other objects for %s %v", c, args)
		}
	}
	for _, c := range []chart{vault, operatorChart} {
		for _, set := range c.sets(t) {
			compare(c, "--values", c.path(set, "values.yaml"))
		}
	}
	compare(vault, "--set", raftValues+",server.ha.replicas=null,server.affinity=null,server.dataStorage=null")
	compare(operatorChart, "--set", "controller.replicas=null,controller.manager.resources.limits=null")
}
