package plugins

import (
	"testing"
)

func TestPluginStoresData(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	_, m := mountSample(t, s, "secret")
	s.root.write(t, m+"/data/dir/a", object{"value": "one"})
	s.root.write(t, m+"/data/dir/sub/b", object{"value": "two"})
	equal(t, "value", s.root.read(t, m+"/data/dir/a").Data["value"], "one")
	equal(t, "keys", s.root.list(t, m+"/data/dir"), "[a sub/]")
	s.root.delete(t, m+"/data/dir/sub/b")
	equal(t, "keys after the deletion", s.root.list(t, m+"/data/dir"), "[a]")
}
