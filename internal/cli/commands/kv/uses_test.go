package kv

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// report sends what an operator would for the resource shop/db.
func (t *treeTest) report(path, version, workloads string) {
	t.write("sys/kubernetes/report", fmt.Sprintf(`{"cluster":"local","instance":"a","reset":true,"resources":[
		{"kind":"VaultSecret","namespace":"shop","name":"db","state":"Valid","target":"Secret/db",
		 "paths":[%q],"version":%q,"workloads":[%s]}]}`, path, version, workloads))
}

func TestUses(outer *testing.T) {
	outer.Parallel()
	const (
		web    = `{"kind":"Deployment","name":"web","state":"current"}`
		worker = `{"kind":"Deployment","name":"worker","state":"behind","version":"1","since":"2020-01-01T00:00:00Z"}`
		read   = "GET sys/kubernetes/consumers/v2/data/db"
	)
	t := newTreeTest(outer, startTreeServer(outer))
	t.put(`{"password":"first-s3cret-value"}`, "v2/db", "v1/db", "v2/team/a")
	t.put(`{"password":"second-s3cret-value"}`, "v2/db")

	t.kv("uses v2/db", 0, "No operator reports a use of v2/db")
	t.kv("uses v2/team/", 2, "not a folder")
	t.kv("uses -timeout=1s v2/db", 1, "applies only to -wait")
	t.kv("uses -wait -timeout=1s v2/db", 2, "No operator reports")
	t.at(1, read).response = clitest.Response{Status: http.StatusNotFound, Body: `{"errors":["unsupported path"]}`}
	t.kv("uses v2/db", 2, "Vault does not have this feature")

	t.report("v1/db", "", web)
	t.kv("uses v1/db", 0, "shop/Deployment/web    the synced value")
	t.kv("uses -wait v1/db", 1, "needs KV version 2")

	t.report("v2/data/db", "2", web+","+worker)
	t.login("v2/data/db read")
	t.kv("uses v2/db", 2, "needs read on v2/metadata/db")
	t.login("v2/data/db read", "sys/kubernetes/consumers/* read")
	t.kv("uses v2/db", 0, "unknown: it has version 2, but the current version cannot be read")
	t.login("v2/metadata/db read")
	t.kv("uses v2/db", 0, "shop/Deployment/web       version 2", "shop/Deployment/worker    version 1: not restarted since the change")
	t.kv("uses -format=json -mount=v2 db", 0, `"status": "behind"`)
	t.kv("uses -wait -timeout=1s v2/db", 2, "not known to have version 2 of v2/db: shop/Deployment/worker\n")

	t.login("v2/metadata/db read", "v2/data/db read")
	file := filepath.Join(t.TempDir(), "values.yaml")
	t.writeFile(file, "first-s3cret-value", "second-s3cret-value")
	t.kv("leaks -path=v2/db "+file, 1,
		"old version 1; may still be used by shop/Deployment/worker (reported by token)\n",
		"current; used by shop/Deployment/web (reported by token), shop/Deployment/worker")

	// The wait outlasts an error, and follows a version that is written meanwhile.
	t.at(2, read).response = clitest.Response{Status: http.StatusBadRequest, Body: `{"errors":["no active node"]}`}
	t.at(3, read).act = func() {
		t.report("v2/data/db", "2", web)
		t.put(`{"password":"next"}`, "v2/db")
	}
	t.at(4, read).act = func() { t.report("v2/data/db", "3", web) }
	t.kv("uses -wait v2/db", 0, "shop/Deployment/web    version 3")

	t.at(1, read).response = clitest.OK(`{"data":{"complete":false,"total":1,"resources":[{"kind":"VaultPushSecret"}]}}`)
	t.kv("uses -wait -timeout=1s v2/db", 2, "Reports may be missing")
}
