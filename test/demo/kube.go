package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// kubernetes is the cluster the demo uses.
type kubernetes interface {
	start(ctx context.Context) (description string, err error)
	env() []string                // of commands: KUBECONFIG, and kubectl on the PATH
	namespace(name string) string // the guide's name → the one used here
	own() bool                    // made by the demo, and gone with it
	will(kind, name string)       // notes a thing to remove again from a cluster that goes on, before it is made
	close(ctx context.Context) error
}

// choice makes a Kubernetes ready to be started, and reports on progress. dir is the demo's folder.
type choice func(ctx context.Context, progress io.Writer, dir string) (kubernetes, error)

// givenConfig is the path of the kubeconfig that KUBECONFIG names, or "".
func givenConfig() (string, error) {
	config := os.Getenv("KUBECONFIG")
	if config == "" {
		return "", nil
	}
	config, err := filepath.Abs(config) // commands run elsewhere
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(config); err != nil {
		return "", fmt.Errorf("KUBECONFIG: %w; name the kubeconfig of a cluster, or unset it for a control plane of the demo's own", err)
	}
	return config, nil
}

// chooseKubernetes takes the cluster that KUBECONFIG names, or one of its own.
func chooseKubernetes(ctx context.Context, progress io.Writer, dir string) (kubernetes, error) {
	config, err := givenConfig()
	if err != nil {
		return nil, err
	}
	if config != "" {
		return newGivenKubernetes(ctx, progress, config)
	}
	binDir, err := kubetest.Install(ctx, progress)
	if err != nil {
		return nil, err
	}
	return &ownKubernetes{dir: filepath.Join(dir, "kubernetes"), binDir: binDir}, nil
}

// ownKubernetes is a control plane that the demo starts.
type ownKubernetes struct {
	dir, binDir string
	cp          *kubetest.ControlPlane
}

func (k *ownKubernetes) start(ctx context.Context) (description string, err error) {
	if k.cp, err = kubetest.StartFrom(ctx, k.binDir, k.dir); err != nil {
		return "", err
	}
	return k.cp.URL, nil
}

func (k *ownKubernetes) env() []string {
	return append(k.cp.KubectlEnv(), "PATH="+k.binDir+":"+os.Getenv("PATH"))
}

func (k *ownKubernetes) namespace(name string) string { return name }

func (k *ownKubernetes) own() bool { return true }

func (k *ownKubernetes) will(string, string) {}

func (k *ownKubernetes) close(context.Context) error {
	if k.cp != nil {
		k.cp.Stop()
	}
	return nil
}

// givenKubernetes is somebody's cluster. The demo stays within namespaces of
// its own, and removes all it made.
type givenKubernetes struct {
	config, suffix, path string
	progress             io.Writer
	made                 []string // what close deletes, as kubectl's arguments
}

func newGivenKubernetes(ctx context.Context, progress io.Writer, config string) (kubernetes, error) {
	k := &givenKubernetes{progress: progress, config: config, suffix: fmt.Sprintf("-demo-%05d", rand.IntN(100000)), path: os.Getenv("PATH")}
	if _, err := exec.LookPath("kubectl"); err != nil {
		binDir, err := kubetest.Install(ctx, progress) // only for kubectl
		if err != nil {
			return nil, err
		}
		k.path = binDir + ":" + k.path
	}
	return k, nil
}

func (k *givenKubernetes) env() []string { return []string{"KUBECONFIG=" + k.config, "PATH=" + k.path} }

func (k *givenKubernetes) namespace(name string) string { return name + k.suffix }

func (k *givenKubernetes) own() bool { return false }

func (k *givenKubernetes) start(ctx context.Context) (description string, err error) {
	if _, err := kubectl(ctx, k, "get", "--raw", "/readyz"); err != nil {
		return "", fmt.Errorf("the cluster of %s does not answer: %w", k.config, err)
	}
	server, ca, err := endpoint(ctx, k)
	if err != nil {
		return "", err
	}
	if err := reach(ctx, server, ca); err != nil {
		return "", fmt.Errorf("the API server %s cannot be reached directly from here: %w\n"+
			"The three servers run on this machine and ask it, at this address, about every service account token (TokenReview);\n"+
			"a proxy or tunnel that only kubectl uses does not help them. Make the address reachable, or run the demo\n"+
			"without KUBECONFIG, on a control plane of its own", server, err)
	}
	return server, nil
}

func (k *givenKubernetes) will(kind, name string) { k.made = append(k.made, kind+"/"+name) }

func (k *givenKubernetes) close(ctx context.Context) error {
	if len(k.made) == 0 {
		return nil
	}
	args := append([]string{"delete", "--ignore-not-found", "--wait", "--timeout=90s"}, k.made...)
	out, err := kubectl(ctx, k, args...)
	if _, err := k.progress.Write(out); err != nil {
		return err
	}
	if err != nil {
		return fmt.Errorf("not everything could be removed from your cluster; do it with: kubectl %s\n%w", strings.Join(args, " "), err)
	}
	return nil
}

// kubectl runs kubectl without showing it, and returns what it prints.
func kubectl(ctx context.Context, k kubernetes, args ...string) ([]byte, error) {
	// By sh, as the PATH is the command's.
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", `exec kubectl "$@"`, "kubectl"}, args...)...)
	cmd.Env = append(os.Environ(), k.env()...)
	out, err := cmd.Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		err = fmt.Errorf("kubectl %s: %w: %s", args[0], err, strings.TrimSpace(string(exit.Stderr)))
	}
	return out, err
}

// endpoint is where the API server is, and the authority of its certificate (PEM).
func endpoint(ctx context.Context, k kubernetes) (server string, ca []byte, err error) {
	out, err := kubectl(ctx, k, "config", "view", "--raw", "--minify", "--flatten", "-o", "json")
	if err != nil {
		return "", nil, err
	}
	var config struct {
		Clusters []struct {
			Cluster struct {
				Server string `json:"server"`
				CA     []byte `json:"certificate-authority-data"`
			} `json:"cluster"`
		} `json:"clusters"`
	}
	if err := json.Unmarshal(out, &config); err != nil {
		return "", nil, err
	}
	if len(config.Clusters) != 1 {
		return "", nil, errors.New("the kubeconfig has no current context: choose one with kubectl config use-context")
	}
	c := config.Clusters[0].Cluster
	if len(c.CA) == 0 {
		return "", nil, errors.New("the kubeconfig has no certificate authority for its cluster, which the servers need: they trust nothing else")
	}
	return c.Server, c.CA, nil
}

// reach sees whether a server can be connected to as the servers will do it.
func reach(ctx context.Context, server string, ca []byte) error {
	u, err := url.Parse(server)
	if err != nil {
		return err
	}
	host := u.Host
	if u.Port() == "" {
		host += ":443"
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	conn, err := (&tls.Dialer{Config: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}).DialContext(ctx, "tcp", host)
	if err != nil {
		return err
	}
	return conn.Close()
}
