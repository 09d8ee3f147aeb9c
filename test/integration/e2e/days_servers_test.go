//go:build pods

package e2e_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// forward leads a port of this machine to 8200 of something in the cluster until
// the test is over, and returns its address.
func (p *pods) forward(t *testing.T, namespace, target string) (address string) {
	t.Helper()
	return listening(t, p.command(t.Context(), "port-forward", "-n", namespace, target, ":8200"), `^Forwarding from (127\.0\.0\.1:\d+) -> 8200`)
}

// client talks to a server of the guide's release through the API server, which needs no process of its own.
func (p *pods) client(t *testing.T, server, token string) *api.Client {
	t.Helper()
	config := api.DefaultConfig()
	config.Address = p.proxy + "/api/v1/namespaces/vault/pods/" + server + ":8200/proxy"
	client, err := api.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	client.ClearNamespace()
	client.SetToken(token)
	return client
}

// holdsAll reads the writer's secrets with these numbers at one server.
func (d *days) holdsAll(t *testing.T, server string, numbers []int) {
	t.Helper()
	client := d.client(t, server, d.root)
	for _, number := range numbers {
		secret, err := client.Logical().ReadWithContext(t.Context(), fmt.Sprint("days/w", number))
		if err != nil {
			t.Fatalf("%s: %v", server, err)
		}
		if secret == nil || secret.Data["n"] != strconv.Itoa(number) {
			t.Errorf("%s has lost acknowledged write %d: %v", server, number, secret)
		}
	}
}

// deletePod deletes a server's pod, and waits for the next one of its name.
func (d *days) deletePod(t *testing.T, one pod) {
	t.Helper()
	d.kubectl(t, "delete", "pod", one.Metadata.Name, "-n", "vault", "--wait=false")
	d.replaced(t, "vault", one.Metadata.Name, one.Metadata.UID)
}

func standbyDeleted(t *testing.T, d *days) {
	one := d.standby(t)
	d.deletePod(t, one)
	d.unseal(t, one.Metadata.Name)
	d.spared(t)
}

// sealedBehindService restarts a standby and leaves it sealed. The Service vault leads to it alone until the operator has
// connected to it, and then to all servers again. Secrets and the application's files must follow while it is still sealed.
func sealedBehindService(t *testing.T, d *days) {
	one := d.standby(t)
	name := one.Metadata.Name
	d.deletePod(t, one)
	d.sealed(t, name)
	selectPod := func(value string) {
		d.kubectl(t, "patch", "service", "vault", "-n", "vault", "--type=merge", "-p", `{"spec": {"selector": {"statefulset.kubernetes.io/pod-name": `+value+`}}}`)
	}
	selectPod(strconv.Quote(name))
	d.kubectl(t, "delete", "pod", "-n", "vault-secrets-operator", "-l", "control-plane=controller-manager")
	d.condition(t, daysSpace, "follow-1", "ServerSealed", soonPods)
	selectPod("null")
	d.follows(t, 1)
	d.appFollows(t)
	d.unseal(t, name)
	d.spared(t)
}

// leaderNodeLost cuts the power of the leader's node, which is that of the application and not the writer's.
func leaderNodeLost(t *testing.T, d *days) {
	works := strings.TrimSpace(d.kubectl(t, "get", "pod", appPod, "-n", daysSpace, "-o", "jsonpath={.spec.nodeName}"))
	lost := d.leader(t)
	for attempt := 0; lost.Spec.NodeName != works; attempt++ {
		if attempt == 30 {
			t.Fatalf("no server on %s became the leader after %d step-downs", works, attempt)
		}
		d.vault(t, lost.Metadata.Name, "operator", "step-down")
		poll.Within(t, soonPods, func() error {
			if now := d.leader(t); now.Metadata.Name != lost.Metadata.Name {
				lost = now
				return nil
			}
			return errors.New(lost.Metadata.Name + " does not step down")
		})
	}
	began := time.Now()
	if err := d.cluster.StopNode(lost.Spec.NodeName); err != nil {
		t.Fatal(err)
	}
	var leader pod
	poll.Within(t, soonPods, func() error {
		for _, leader = range d.servers(t, "vault") {
			if leader.active() && leader.Metadata.Name != lost.Metadata.Name {
				return nil
			}
		}
		return errors.New("nobody takes over")
	})
	d.onlyActive(t, leader)
	t.Logf("vault-active leads to the next leader %v after the power cut began", time.Since(began).Round(100*time.Millisecond))
	d.spared(t)
	if err := d.cluster.StartNode(t.Context(), lost.Spec.NodeName); err != nil {
		t.Fatal(err)
	}
	d.unseal(t, lost.Metadata.Name)
}

// imageRolled upgrades the release to an image of another version. It also lets
// servers share a node, which five on three nodes need.
func imageRolled(t *testing.T, d *days) {
	d.imports(t, buildImages(t, nextVersion), "strongroom")
	d.progresses(t) // what failed before is not this day's
	d.helm(t, "upgrade", "vault", "./charts/vault", "-n", "vault", "--reuse-values", "--set", "server.image.tag="+nextVersion, "--set", "server.affinity=")
	last := d.leader(t).Metadata.Name
	order := slices.DeleteFunc([]string{"vault-0", "vault-1", "vault-2"}, func(name string) bool { return name == last })
	for _, name := range append(order, last) {
		d.deletePod(t, d.servers(t, "vault")[name])
		if name == last && d.leader(t).Metadata.Name == last { // it may lead again later, after one more election
			t.Errorf("%s leads although it is sealed: it did not hand over", last)
		}
		d.unseal(t, name)
	}
	for name, one := range d.servers(t, "vault") {
		if got := one.Metadata.Labels["vault-version"]; got != nextVersion {
			t.Errorf("%s says that its version is %q", name, got)
		}
	}
	d.spared(t)
}

// peers are the names of the cluster's voters.
func (d *days) peers(t *testing.T) (voters []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(`(?m)^(\S+) +\S+ +(leader|follower) +true$`).FindAllStringSubmatch(d.vault(t, d.leader(t).Metadata.Name, "operator", "raft", "list-peers"), -1) {
		voters = append(voters, m[1])
	}
	slices.Sort(voters)
	return voters
}

func (d *days) votersBecome(t *testing.T, want ...string) {
	t.Helper()
	poll.Within(t, soonPods, func() error {
		if got := d.peers(t); !slices.Equal(got, want) {
			return fmt.Errorf("the voters are %v, want %v", got, want)
		}
		return nil
	})
}

func scaled(t *testing.T, d *days) {
	scale := func(replicas string) {
		d.helm(t, "upgrade", "vault", "./charts/vault", "-n", "vault", "--reuse-values", "--set", "server.ha.replicas="+replicas)
	}
	scale("5")
	for _, name := range []string{"vault-3", "vault-4"} {
		d.replaced(t, "vault", name, "")
		d.unseal(t, name)
	}
	d.votersBecome(t, "vault-0", "vault-1", "vault-2", "vault-3", "vault-4")
	scale("3")
	d.votersBecome(t, "vault-0", "vault-1", "vault-2")
	d.kubectl(t, "wait", "--for=delete", "pod/vault-3", "pod/vault-4", "-n", "vault", "--timeout=60s")
	d.spared(t)
}

// allRestarted deletes all servers' pods at once. The first that is unsealed serves.
func allRestarted(t *testing.T, d *days) {
	before := d.servers(t, "vault")
	d.kubectl(t, "delete", "pods", "-n", "vault", "-l", "component=server", "--wait=false")
	for name, one := range before {
		d.replaced(t, "vault", name, one.Metadata.UID)
		d.sealed(t, name)
	}
	d.unseal(t, "vault-1")
	d.progresses(t)
	d.unseal(t, "vault-0")
	d.unseal(t, "vault-2")
}

// volumeLost deletes the claim of a standby, and unseals the new pod, which replaces the old member.
func volumeLost(t *testing.T, d *days) {
	one := d.standby(t)
	name := one.Metadata.Name
	d.kubectl(t, "delete", "persistentvolumeclaim", "data-"+name, "-n", "vault", "--wait=false")
	d.deletePod(t, one)
	d.sealed(t, name)
	d.unseal(t, name)
	d.votersBecome(t, "vault-0", "vault-1", "vault-2")
	d.spared(t)
}
