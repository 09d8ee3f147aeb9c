//go:build integration

// Package e2e_test holds the product to its guide and to its word: on real pods,
// from the charts and images on (TestPods), and, where that is enough, with the
// built programs as processes beside a Kubernetes control plane (TestErrors).
package e2e_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// foreignKubeconfig names the variable that has the suite use another cluster
// than its own. It is not KUBECONFIG, lest tests surprise whoever has that set;
// `make e2e` passes it on.
const foreignKubeconfig = "STRONGROOM_E2E_KUBECONFIG"

// namespaces are the guide's. Pod Security's strictest profile is enforced on
// all of them; Longhorn and the applications would bring theirs.
var namespaces = []string{"vault", "vault-secrets-operator", "longhorn-system", "argocd", "myapp"}

// pods is a Kubernetes with nodes, and what the guide makes on it.
type pods struct {
	kube
	access  kubetest.Access
	cluster *kubetest.Cluster // nil when it is somebody else's
	version string            // of charts and images
	images  string            // their folder
	made    []string          // namespaces

	root   string   // the root token
	shares []string // 5 unseal keys, 3 needed
}

// newEmptyPods returns a cluster whose nodes have the images, without the guide's namespaces.
func newEmptyPods(t *testing.T, newCluster func(testing.TB, int) *kubetest.Cluster) *pods {
	p := &pods{version: chartVersion(t)}
	if path := os.Getenv(foreignKubeconfig); path != "" {
		var err error
		if p.access, err = kubetest.ForeignAccess(t.Context(), path); err != nil {
			t.Fatal(err)
		}
		p.kube = newKube(t, p.kubectlCommand)
		t.Logf("left out, since this cluster's nodes are not ours: importing the images, which they must have: strongroom:%[1]s and strongroom-operator:%[1]s", p.version)
	} else {
		images := make(chan string, 1)
		go func() { images <- buildImages(t, p.version) }()
		p.useCluster(t, newCluster(t, 3))
		p.images = <-images
		p.importImages(t)
	}
	return p
}

func (p *pods) useCluster(t *testing.T, cluster *kubetest.Cluster) {
	p.cluster = cluster
	p.access = p.cluster.Access()
	p.kube = newKube(t, p.kubectlCommand)
}

func (p *pods) importImages(t *testing.T) {
	p.imports(t, p.images, "strongroom", "strongroom-operator")
}

func (p *pods) kubectlCommand(ctx context.Context, args ...string) *exec.Cmd {
	return p.tool(ctx, "kubectl", args...)
}

// chartVersion is the version of the images that the charts name.
func chartVersion(t *testing.T) string {
	t.Helper()
	m := regexp.MustCompile(`(?m)^appVersion: "?([^"\n]+)"?$`).FindStringSubmatch(readFile(t, "../../../charts/vault/Chart.yaml"))
	if m == nil {
		t.Fatal("charts/vault/Chart.yaml has no appVersion")
	}
	return m[1]
}

// nextVersion is the version that tests upgrade to. Helm must sort its charts above the checked-in ones.
const nextVersion = "99.0.0-dev.ge2e"

// built has a directory of images for each version, which all tests share.
var built struct {
	sync.Mutex
	dir string
}

func TestMain(m *testing.M) {
	var err error
	if built.dir, err = os.MkdirTemp("", "strongroom-images-"); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(built.dir)
	m.Run()
}

// buildImages builds both images once, and returns their directory. After an error, it fails the test and returns "".
func buildImages(t *testing.T, version string) (dir string) {
	built.Lock()
	defer built.Unlock()
	began := time.Now()
	dir = filepath.Join(built.dir, version)
	if _, err := os.Stat(filepath.Join(dir, "strongroom-operator.tar")); err == nil {
		return dir
	}
	args := []string{"run", "./build/image", "-version", version, "-arch", runtime.GOARCH, "-out", dir}
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = "../../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("build the images: %v\n%s", err, out)
		return ""
	}
	t.Logf("images of version %s are built after %v", version, time.Since(began).Round(time.Millisecond))
	return dir
}

// imports gives images of a folder to all nodes.
func (p *pods) imports(t *testing.T, dir string, names ...string) {
	t.Helper()
	if dir == "" {
		t.FailNow()
	}
	for _, name := range names {
		if err := p.access.Import(t.Context(), filepath.Join(dir, name+".tar")); err != nil {
			t.Fatal(err)
		}
	}
}

// restricted makes a namespace, which must be new, that refuses pods which ask for
// any privilege.
func (p *pods) restricted(t *testing.T, name string) {
	t.Helper()
	p.kubectl(t, "create", "namespace", name)
	p.made = append(p.made, name)
	p.kubectl(t, "label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted")
	p.kubectl(t, "wait", "--for=create", "serviceaccount/default", "-n", name, "--timeout=60s")
}

// tool prepares kubectl or helm for this cluster.
func (p *pods) tool(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `exec "$@"`, "sh", name}, args...)...) // the shell looks in Env's PATH
	cmd.Env = p.access.Env
	cmd.Dir = "../../.." // where charts are
	return cmd
}

// helm runs helm, and returns what it prints.
func (p *pods) helm(t *testing.T, args ...string) string {
	t.Helper()
	out, err := p.tool(t.Context(), "helm", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("helm %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// pod is what the suite asks of one.
type pod struct {
	Metadata struct {
		Name, UID string
		Labels    map[string]string
	}
	Spec   struct{ NodeName string }
	Status struct {
		Phase             string
		PodIP             string
		ContainerStatuses []struct {
			Ready        bool
			RestartCount int
		}
	}
}

func (p pod) sealed() bool { return p.Metadata.Labels["vault-sealed"] != "false" }
func (p pod) active() bool { return p.Metadata.Labels["vault-active"] == "true" }
func (p pod) ready() bool {
	return len(p.Status.ContainerStatuses) > 0 && p.Status.ContainerStatuses[0].Ready
}

// pods returns the servers of a namespace by name.
func (p *pods) servers(t *testing.T, namespace string) map[string]pod {
	t.Helper()
	var list struct{ Items []pod }
	p.object(t, "/api/v1/namespaces/"+namespace+"/pods?labelSelector=component%3Dserver", &list)
	found := make(map[string]pod, len(list.Items))
	for _, one := range list.Items {
		found[one.Metadata.Name] = one
	}
	return found
}

// inPod runs a command in the container of a pod.
func (p *pods) inPod(t *testing.T, namespace, name string, command ...string) (output string, err error) {
	t.Helper()
	out, err := p.command(t.Context(), append([]string{"exec", "-n", namespace, name, "--"}, command...)...).CombinedOutput()
	return string(out), err
}

// vault runs the command line in a server's pod as root.
func (p *pods) vault(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := p.inPod(t, "vault", name, append([]string{"env", "VAULT_TOKEN=" + p.root, "vault"}, args...)...)
	if err != nil {
		t.Fatalf("vault %s in %s: %v\n%s", strings.Join(args, " "), name, err, strings.ReplaceAll(out, p.root, "…"))
	}
	return out
}

// replaced waits until a pod of this name runs that is not the one with that UID.
func (p *pods) replaced(t *testing.T, namespace, name, uid string) {
	t.Helper()
	poll.Within(t, 90*time.Second, func() error {
		one, ok := p.servers(t, namespace)[name]
		if !ok || one.Metadata.UID == uid || one.Status.Phase != "Running" {
			return fmt.Errorf("%s has not come back: %+v", name, one.Status)
		}
		return nil
	})
}

// awaitSealed waits until a pod's server responds, and is sealed.
func (p *pods) awaitSealed(t *testing.T, name string) {
	t.Helper()
	poll.Within(t, 3*time.Minute, func() error {
		if status, _ := p.inPod(t, "vault", name, "vault", "status", "-format=json"); !strings.Contains(status, `"sealed": true`) {
			return fmt.Errorf("%s is not running sealed: %s", name, status)
		}
		return nil
	})
	t.Logf("%s is sealed", name)
}
