package kubernetes

import (
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

func TestPodCredentialsStayInTheirCluster(t *testing.T) {
	f, other := newFixture(t), newFixture(t)
	_, err := f.Do(engine.Read, "check", nil)
	f.wantError(err, engine.Invalid, "not in a pod")
	own, _ := url.Parse(f.proxy.URL)
	f.pod.Getenv = func(name string) string {
		return map[string]string{"KUBERNETES_SERVICE_HOST": own.Hostname(), "KUBERNETES_SERVICE_PORT": own.Port()}[name]
	}
	for file, content := range map[string]string{f.pod.TokenFile: shared.admin + "\n", f.pod.CAFile: f.proxyCA()} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f.restart()
	if _, err := f.Do(engine.Read, "check", nil); err != nil {
		t.Error(err)
	}
	f.role(object{"kubernetes_role_name": "reader"})
	for _, host := range []string{"", f.proxy.URL + "/"} {
		f.must("config", object{"kubernetes_host": host, "kubernetes_ca_cert": "", "service_account_jwt": ""})
		f.revoke(f.must("creds/r", nil))
	}
	f.must("config", object{"disable_local_ca_jwt": true})
	f.fails("creds/r", nil, engine.Invalid, "service_account_jwt is missing")
	f.must("config", object{"disable_local_ca_jwt": false, "kubernetes_host": other.proxy.URL, "kubernetes_ca_cert": other.proxyCA()})
	f.fails("creds/r", nil, engine.Invalid, "service_account_jwt is missing")
	f.must("config", object{"kubernetes_ca_cert": "", "service_account_jwt": "a.b.c"}) // the pod's CA would accept this server
	f.fails("creds/r", nil, engine.Upstream, "check kubernetes_ca_cert")
	if sent := other.intercept(nil); len(sent) > 0 {
		t.Errorf("the other host got %v", sent)
	}

	// These are only resolved, never dialled.
	for host, isOwn := range map[string]bool{
		"https://kubernetes.default.svc": true, "https://kubernetes.default.svc.cluster.local:443/": true,
		"http://kubernetes.default.svc": false, "https://kubernetes.default.svc.invalid": false, f.proxy.URL + "/proxy": false,
	} {
		if e, err := f.Engine.(*backend).resolveCluster(&config{Host: host}); (err == nil) != isOwn || isOwn && e.url != f.proxy.URL {
			t.Errorf("%s resolves to %s, %v", host, e.url, err)
		}
	}
}

func TestStoredTokenIsNotRevealed(t *testing.T) {
	f := newFixture(t)
	resp, err := f.Do(engine.Read, "config", nil)
	if err != nil || strings.Contains(enginetest.JSON(t, resp), shared.admin) {
		t.Errorf("the config has the token, or: %v", err)
	}
	f.fails("config", object{"kubernetes_host": shared.URL}, engine.Invalid, "provide the token again")
	f.must("config", object{"kubernetes_host": f.proxy.URL + "/"})
}

// TestStored holds the stored forms to docs/format/vectors/engines.txt.
func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/vectors/engines.txt",
		&config{Host: "https://10.43.0.1:443", CACert: "PEM", JWT: "a.b.c", DisableLocal: true},
		&role{Namespaces: []string{"shop"}, RoleName: "view", RoleType: kube.ClusterRole, AllowCluster: true, DefaultTTL: 3600, Labels: map[string]string{"team": "a"}},
		&leaseRecord{
			Objects: []kube.Ref{kube.NewRef(kube.ServiceAccount, "shop", "v-a"), kube.NewRef(kube.ClusterRoleBinding, "shop", "v-a")},
			Cluster: clusterID{"https://10.43.0.1:443", "9f86"}, Mark: "m", Creator: "c", Deadline: 1800000030,
		})
}
