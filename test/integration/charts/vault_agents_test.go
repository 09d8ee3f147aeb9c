//go:build charts

package charts

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

// secretServer is a real server that the service account default/default logs in to.
type secretServer struct {
	*cluster.Cluster
	root *api.Client
}

func newSecretServer(c control) secretServer {
	s := secretServer{Cluster: cluster.NewReady(c.T, 1)}
	var err error
	if s.root, err = s.Nodes[0].Client(s.Keys.Root); err != nil {
		c.Fatal(err)
	}
	c.must("", "create", "clusterrolebinding", "app-reviews", "--clusterrole=system:auth-delegator", "--serviceaccount=default:default")
	s.write(c.T, "sys/mounts/secret", map[string]any{"type": "kv-v2"})
	s.write(c.T, "sys/auth/kubernetes", map[string]any{"type": "kubernetes"})
	s.write(c.T, "auth/kubernetes/config", map[string]any{"kubernetes_host": c.cp.URL, "kubernetes_ca_cert": read(c.T, c.cp.CAFile), "disable_local_ca_jwt": true})
	s.write(c.T, "sys/policies/acl/app", map[string]any{"policy": `path "secret/data/app" { capabilities = ["read"] }`})
	s.write(c.T, "auth/kubernetes/role/app", map[string]any{"bound_service_account_names": "default", "bound_service_account_namespaces": "default", "policies": "app"})
	s.put(c.T, "first")
	return s
}

func (s secretServer) write(t *testing.T, path string, body map[string]any) {
	t.Helper()
	if _, err := s.root.Logical().WriteWithContext(t.Context(), path, body); err != nil {
		t.Fatalf("write %s: %v", path, err)
	}
}

func (s secretServer) put(t *testing.T, password string) {
	t.Helper()
	s.write(t, "secret/data/app", map[string]any{"data": map[string]any{"password": password}})
}

// sandbox does a kubelet's work for the agent of a pod that the API server has admitted. test/integration/e2e has real kubelets.
type sandbox struct {
	*testing.T
	pod        corev1.Pod
	root, bin  string
	output     lockedBuffer
	terminate  io.Closer     // sends SIGTERM to the agent
	exited     chan struct{} // closed when the agent has exited,
	exitStatus error         // with this
}

// sandboxScript runs its arguments below the directory $ROOT, beside a process called app. The PID namespace holds nothing else, so pkill
// can reach nothing else.
const sandboxScript = `
test $$ = 1
for dir in bin dev lib lib64 usr; do test ! -e /$dir || mount --rbind /$dir "$ROOT/$dir"; done
mount --bind "$BIN" "$ROOT/image"
mount -t proc proc "$ROOT/proc"
chroot "$ROOT" /links/app -c 'trap "echo reloaded >> /app.log" HUP; echo started > /app.log; while :; do sleep 0.05; done' &
until test -s "$ROOT/app.log"; do sleep 0.01; done
exec 3<&0
chroot "$ROOT" "$@" &
agent=$!
(read line <&3 || kill $agent) &
wait $agent`

func newSandbox(t *testing.T, c control, s secretServer, annotations map[string]string) *sandbox {
	t.Helper()
	c.T = t
	b := &sandbox{T: t, root: t.TempDir(), bin: s.BinDir}
	all := map[string]string{"agent-inject": "true", "role": "app"}
	maps.Copy(all, annotations)
	var pairs []string
	for name, value := range all {
		pairs = append(pairs, fmt.Sprintf("%q: %q", "vault.hashicorp.com/"+name, value))
	}
	admitted := c.must(fmt.Sprintf(annotatedPod, "sandbox", strings.Join(pairs, ",")), "create", "--dry-run=server", "--warnings-as-errors", "-o=json", "-f", "-")
	if err := json.Unmarshal([]byte(admitted), &b.pod); err != nil {
		t.Fatalf("%v: %s", err, admitted)
	}
	dirs := strings.Fields("bin dev lib lib64 usr image proc links")
	for _, m := range b.pod.Spec.InitContainers[0].VolumeMounts {
		dirs = append(dirs, m.MountPath)
	}
	for _, dir := range dirs {
		b.check(os.MkdirAll(filepath.Join(b.root, dir), 0o755))
	}
	for name, target := range map[string]string{"vault": "/image/strongroom", "pkill": "/image/strongroom", "app": "/bin/sh"} {
		b.check(os.Symlink(target, filepath.Join(b.root, "links", name)))
	}
	b.save("/var/run/secrets/kubernetes.io/serviceaccount/token", c.must("", "create", "token", "default"))
	return b
}

func (b *sandbox) check(err error) {
	b.Helper()
	if err != nil {
		b.Fatalf("%v\n%s", err, &b.output)
	}
}

func (b *sandbox) save(path, text string) {
	b.Helper()
	b.check(os.WriteFile(filepath.Join(b.root, path), []byte(text), 0o600))
}

// start runs the first container that the injector has added.
func (b *sandbox) start() *sandbox {
	agent := b.pod.Spec.InitContainers[0]
	args := append([]string{"--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "sh", "-ec", sandboxScript, "sh"}, append(agent.Command, agent.Args...)...)
	cmd := exec.CommandContext(b.Context(), "unshare", args...)
	cmd.Env = []string{"ROOT=" + b.root, "BIN=" + b.bin, "HOME=/home/vault", "PATH=/links:/usr/sbin:/usr/bin:/sbin:/bin"}
	fields := map[string]string{"metadata.namespace": b.pod.Namespace, "status.podIP": "192.0.2.2", "status.hostIP": "192.0.2.1"}
	for _, v := range agent.Env {
		if v.ValueFrom != nil {
			v.Value = fields[v.ValueFrom.FieldRef.FieldPath]
		}
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	cmd.Stdout, cmd.Stderr = &b.output, &b.output
	var err error
	b.terminate, err = cmd.StdinPipe()
	b.check(cmp.Or(err, cmd.Start()))
	exited := make(chan struct{})
	b.exited = exited
	go func() { b.exitStatus = cmd.Wait(); close(exited) }()
	b.Cleanup(func() { <-exited })
	return b
}

// await returns a file's content once it contains want.
func (b *sandbox) await(path, want string) string {
	b.Helper()
	var content []byte
	poll.Within(b.T, poll.Timeout, func() (err error) {
		exited := false // checked first, so that the last read follows the exit
		select {
		case <-b.exited:
			exited = true
		default:
		}
		if content, err = os.ReadFile(filepath.Join(b.root, path)); err == nil && bytes.Contains(content, []byte(want)) {
			return nil
		}
		err = fmt.Errorf("%s has %q, want %q: %v\n%s", path, content, want, err, &b.output)
		if exited {
			b.Fatal(err)
		}
		return err
	})
	return string(content)
}

const agentToken = "/home/vault/.vault-token"

// testAgents runs the real agent on what the injector writes, against a real server.
func testAgents(c control, s secretServer) {
	type annotations = map[string]string
	run := func(name string, a annotations, test func(b *sandbox)) {
		c.Run(name, func(t *testing.T) { test(newSandbox(t, c, s, a)) })
	}
	port := strconv.Itoa(freeport.Port(c.T))
	run("the cache uses the agent's token", annotations{"agent-cache-enable": "true", "agent-cache-listener-port": port}, func(b *sandbox) {
		b.start().await(agentToken, "")
		client, err := s.root.Clone()
		b.check(cmp.Or(err, client.SetAddress("http://127.0.0.1:"+port)))
		client.ClearToken()
		_, err = client.KVv2("secret").Get(b.Context(), "app")
		b.check(err)
		b.await("/home/vault/agent.log", "address=127.0.0.1:"+port) // and no other interface
	})
	run("variables", annotations{"agent-inject-template-id": `{{ env "NAMESPACE" }}/{{ env "POD_IP" }}/{{ env "HOST_IP" }}`}, func(b *sandbox) {
		b.start().await("/vault/secrets/id", "default/192.0.2.2/192.0.2.1")
	})
	run("the case of one name", annotations{"agent-inject-secret-DB.env": "secret/data/app", "preserve-secret-case-DB.env": "true"}, func(b *sandbox) {
		b.start().await("/vault/secrets/DB.env", "password:first")
	})
	for exit, says := range map[string]string{"true": "set exit_on_err = false", "false": "starting without it"} {
		run("a damaged cache, exit "+exit, annotations{"agent-cache-enable": "true", "agent-cache-listener-port": strconv.Itoa(freeport.Port(c.T)), "agent-cache-exit-on-err": exit}, func(b *sandbox) {
			b.check(os.Mkdir(filepath.Join(b.root, "/home/vault/cache"), 0o700))
			b.save("/home/vault/cache/agent-cache", "damaged")
			if b.start(); exit == "false" {
				b.await(agentToken, "")
				b.check(b.terminate.Close())
			}
			if <-b.exited; (b.exitStatus != nil) != (exit == "true") || !strings.Contains(b.output.String(), says) {
				b.Errorf("%v\n%s", b.exitStatus, &b.output)
			}
		})
	}
	run("a command uses the CLI, without retries", annotations{
		"agent-inject-secret-db": "secret/data/app", "client-max-retries": "0",
		"agent-inject-command-db": "until test -s ~/.vault-token; do sleep 0.1; done; vault kv get -field=password secret/app > /vault/secrets/copy",
	}, func(b *sandbox) {
		b.start().await("/vault/secrets/copy", "first")
		b.await("/home/vault/.pid", "\n")
	})
	run("a ConfigMap without an address", annotations{"agent-configmap": "mine", "role": ""}, func(b *sandbox) {
		b.save("/vault/configs/config-init.hcl", "auto_auth {\n method \"kubernetes\" { config = { role = \"app\" } }\n sink \"file\" { config = { path = \"/vault/secrets/mine\" } }\n}")
		b.start().await("/vault/secrets/mine", "")
	})
	run("revocation", annotations{"agent-revoke-on-shutdown": "true"}, func(b *sandbox) { testRevocation(b, s) })
	run("pkill", annotations{"agent-inject-secret-db": "secret/data/app", "agent-share-process-namespace": "true", "agent-inject-command-db": "pkill -HUP app"}, func(b *sandbox) {
		testenv.CatchSIGHUP(b)
		b.start().await("/app.log", "reloaded\n")
		s.put(b.T, "second")
		b.await("/app.log", "reloaded\nreloaded\n")
		b.await("/vault/secrets/db", "password:second")
	})
}

func testRevocation(b *sandbox, s secretServer) {
	token := b.start().await(agentToken, "")
	_, err := s.root.Auth().Token().LookupWithContext(b.Context(), token)
	b.check(cmp.Or(err, b.terminate.Close()))
	<-b.exited
	if _, err := s.root.Auth().Token().LookupWithContext(b.Context(), token); b.exitStatus != nil || err == nil || !strings.Contains(err.Error(), "Code: 403") {
		b.Errorf("the agent exited with %v, and a lookup of its token gives %v\n%s", b.exitStatus, err, &b.output)
	}
}
