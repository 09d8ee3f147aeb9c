package kubetest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/filelock"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// binarySet is a group of binaries that are built together from test/helpers/kube.
type binarySet struct {
	name    string // of its directory in the user's cache
	title   string
	compile func(s source, ctx context.Context, progress io.Writer, out string) error
}

var (
	kubernetesSet  = binarySet{"kubernetes", "Kubernetes", source.compileKubernetes}
	helmSet        = binarySet{"helm", "Helm", source.compileHelm}
	addonSet       = binarySet{"addons", "CoreDNS and kubenode", source.compileAddons}
	storeDriverSet = binarySet{"secrets-store", "the Secrets Store CSI driver", source.compileStoreDriver}
	kineSet        = binarySet{"kine", "Kine", source.compileKine}
)

// build returns the set's directory in the user's cache, and compiles it on first use.
func (b binarySet) build(ctx context.Context, progress io.Writer) (string, error) {
	src, err := findSource()
	if err != nil {
		return "", fmt.Errorf("kubetest: %w", err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("kubetest: find the cache directory: %w; set HOME or XDG_CACHE_HOME", err)
	}
	dir := filepath.Join(cache, "strongroom", "kube", b.name+"-"+src.key)
	err = buildOnce(ctx, progress, dir, func(ctx context.Context, progress io.Writer, out string) error {
		fmt.Fprintf(progress, "building %s from source, this once\n", b.title)
		return b.compile(src, ctx, progress, out)
	})
	if err != nil {
		return "", fmt.Errorf("kubetest: build %s: %w", b.title, err)
	}
	return dir, nil
}

// source is the module test/helpers/kube.
type source struct {
	dir      string
	version  string   // of Kubernetes, such as 1.37.2
	helm     string   // version of Helm, such as v3.21.4
	key      string   // changes with any file that is compiled
	unshared []string // prefixes of packages that the product does not import
	cgo      bool
}

const helmModule = "helm.sh/helm/v3"

var (
	kubernetesVersion = regexp.MustCompile(`(?m)^\s*(?:require\s+)?k8s\.io/kubernetes v(\S+)`)
	helmVersion       = regexp.MustCompile(`(?m)^\s*(?:require\s+)?helm\.sh/helm/v3 (v\S+)`)
)

func findSource() (source, error) {
	root, err := gobuild.Root()
	if err != nil {
		return source{}, err
	}
	s := source{dir: filepath.Join(root, "test/helpers/kube"), unshared: []string{"k8s.io/kubernetes", "k8s.io/kubectl", "sigs.k8s.io/kustomize", "helm.sh"}}
	goMod, err := os.ReadFile(filepath.Join(s.dir, "go.mod"))
	if err != nil {
		return source{}, err
	}
	kubernetes, helm := kubernetesVersion.FindSubmatch(goMod), helmVersion.FindSubmatch(goMod)
	if kubernetes == nil || helm == nil {
		return source{}, fmt.Errorf("%s/go.mod must require k8s.io/kubernetes and %s", s.dir, helmModule)
	}
	s.version, s.helm = string(kubernetes[1]), string(helm[1])
	s.key, err = cacheKey(os.DirFS(s.dir))
	return s, err
}

// cacheKey hashes the platform and all files but the docs.
func cacheKey(module fs.FS) (string, error) {
	hash := sha256.New()
	fmt.Fprintln(hash, runtime.GOOS, runtime.GOARCH)
	err := fs.WalkDir(module, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) == ".md" {
			return err
		}
		content, err := fs.ReadFile(module, path)
		fmt.Fprintf(hash, "%s %d\n%s", path, len(content), content)
		return err
	})
	return hex.EncodeToString(hash.Sum(nil)[:6]), err
}

func (s source) compileKubernetes(ctx context.Context, progress io.Writer, out string) error {
	packages := []string{"go.etcd.io/etcd/server/v3"}
	for _, name := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy", "kubelet", "kubectl"} {
		packages = append(packages, "k8s.io/kubernetes/cmd/"+name)
	}
	if err := s.goBuild(ctx, progress, s.ldflags(), out, packages...); err != nil {
		return err
	}
	return os.Rename(filepath.Join(out, "server"), filepath.Join(out, "etcd"))
}

func (s source) compileHelm(ctx context.Context, progress io.Writer, out string) error {
	return s.goBuild(ctx, progress, s.helmFlags(), out, helmModule+"/cmd/helm")
}

// compileAddons builds kubenode, and the images of CoreDNS and of the pause container.
func (s source) compileAddons(ctx context.Context, progress io.Writer, out string) error {
	if err := s.goBuild(ctx, progress, "-s -w", out, "./kubenode", "./coredns"); err != nil {
		return err
	}
	coredns := filepath.Join(out, "coredns")
	return errors.Join(
		image{name: pauseImage, entrypoint: "/pause", files: map[string]string{"pause": filepath.Join(out, "kubenode")}}.write(filepath.Join(out, "pause.tar")),
		image{name: dnsImage, entrypoint: "/coredns", files: map[string]string{"coredns": coredns}}.write(filepath.Join(out, "coredns.tar")),
		os.Remove(coredns),
	)
}

// goBuild builds packages into the directory out, and reports its progress.
func (s source) goBuild(ctx context.Context, progress io.Writer, ldflags, out string, packages ...string) error {
	args := append([]string{"build", "-v", "-buildvcs=false", "-ldflags", ldflags, "-o", out + "/"}, packages...)
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), gobuild.Env(gobuild.NoInlining(s.unshared...)...)...)
	if s.cgo {
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1")
	}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	cmd.WaitDelay = 5 * time.Second
	stderr, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w; is Go installed and on the PATH?", err)
	}
	problems := reportBuild(stderr, progress, "building")
	if err := cmd.Wait(); err != nil {
		return errors.Join(context.Cause(ctx), fmt.Errorf("go build in %s: %w\n%s", s.dir, err, problems))
	}
	return nil
}

// ldflags state the version. Without it the API server calls itself
// v0.0.0-master+$Format:%H$, which clients cannot parse. The date and commit
// are fixed so that the same source gives the same program.
func (s source) ldflags() string {
	major, rest, _ := strings.Cut(s.version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	flags := "-s -w"
	for _, pkg := range []string{"k8s.io/component-base/version", "k8s.io/client-go/pkg/version"} {
		for _, value := range []string{
			"gitVersion=v" + s.version, "gitMajor=" + major, "gitMinor=" + minor, "gitTreeState=clean",
			"gitCommit=" + strings.Repeat("0", 40), "buildDate=1970-01-01T00:00:00Z",
		} {
			flags += " -X " + pkg + "." + value
		}
	}
	return flags
}

// helmFlags state helm's version, and that of the Kubernetes that `helm
// template` renders for, as helm's own Makefile does.
func (s source) helmFlags() string {
	major, rest, _ := strings.Cut(s.version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	flags := "-s -w -X " + helmModule + "/internal/version.version=" + s.helm
	for _, pkg := range []string{"pkg/lint/rules", "pkg/chartutil"} {
		flags += fmt.Sprintf(" -X %[1]s/%[2]s.k8sVersionMajor=%[3]s -X %[1]s/%[2]s.k8sVersionMinor=%[4]s", helmModule, pkg, major, minor)
	}
	return flags
}

// buildOnce makes dir, with what compile writes to a directory out, unless it
// is there. Whoever else is at it is waited for.
func buildOnce(ctx context.Context, progress io.Writer, dir string, compile func(ctx context.Context, progress io.Writer, out string) error) error {
	if exists(dir) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	unlock, err := lock(ctx, progress, dir+".lock")
	if err != nil {
		return err
	}
	defer unlock()
	if exists(dir) {
		return nil
	}
	building := dir + ".building"
	if err := os.RemoveAll(building); err != nil { // of a build that was killed
		return err
	}
	if err := os.Mkdir(building, 0o755); err != nil {
		return err
	}
	defer os.RemoveAll(building)
	if err := compile(ctx, progress, building); err != nil {
		return err
	}
	return os.Rename(building, dir)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// lock waits for the lock on the file at path, and reports the wait to progress.
func lock(ctx context.Context, progress io.Writer, path string) (unlock func(), err error) {
	began := time.Now()
	next := began
	return filelock.Acquire(ctx, path, func() {
		if time.Now().After(next) {
			fmt.Fprintf(progress, "waiting for another process that builds Kubernetes; %.0f s so far\n", time.Since(began).Seconds())
			next = time.Now().Add(reportEvery)
		}
	})
}
