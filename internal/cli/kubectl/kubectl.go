// Package kubectl is `kubectl strongroom`: it looks after the operator's resources from a terminal. It asks the API server
// with the caller's own rights, through the kubeconfig that kubectl uses, and a Strongroom server only where it is told
// to. It never prints the value of a secret, and of the operator's packages it imports only serverconfig: the others'
// dependencies would treble the size of the binary.
package kubectl

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	vault "github.com/hashicorp/vault/api"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/strongroom/strongroom/internal/cli/kubectl/handover"
)

// group is of the operator's kinds; a test compares these names with the API's.
const (
	group      = "secrets.hashicorp.com"
	version    = "v1beta1"
	syncNow    = group + "/sync-now"
	dryRun     = group + "/dry-run"
	apiVersion = group + "/" + version
)

// kinds are those that can be named: they carry something.
func kinds() []string {
	return []string{"VaultSecret", "VaultStaticSecret", "VaultDynamicSecret", "VaultPKISecret", "VaultPushSecret", "VaultPolicy", "VaultAuthRole", "VaultConfig"}
}

const usage = `Usage: kubectl strongroom COMMAND [options]

  sync NAME       make the operator sync a resource now, and print the result
  explain NAME    check each step from the connection to the target, and show which one fails and how to fix it
  diff NAME       compare the keys of the source with those of the Secret; values are never shown
  adopt           move Secrets' values to the server, and let the operator sync them, without changing the Secrets
  release         remove the resources that sync Secrets, and keep the Secrets
  migrate         print manifests that replace the ExternalSecrets, SecretStores and PushSecrets that use Vault
  export          print a server's ACL policies and auth roles as manifests, without secrets

NAME may be KIND/NAME. adopt and release take the names of Secrets, -n or -A, and only print a plan unless you pass -apply.
kubectl strongroom COMMAND --help lists the options.
`

// IO is what a run reads and writes.
type IO struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	// Login returns a client with the user's own login, for adopt and diff. If it is nil, VAULT_ADDR and VAULT_TOKEN are used.
	Login func() (*vault.Client, error)
}

// Main carries out one command line, without the program's name, and returns the exit code: 0 done and all is well; 1 a
// problem, which stderr or the output names; 2 wrong usage.
func Main(ctx context.Context, args []string, sys IO) int {
	commands := map[string]func(context.Context, *call) error{
		"sync": syncCommand, "explain": explain, "diff": diff, "adopt": adopt, "release": release, "migrate": migrate, "export": export,
	}
	if len(args) == 0 || slices.Contains([]string{"help", "-h", "--help"}, args[0]) {
		fmt.Fprint(sys.Stdout, usage)
		return 0
	}
	run := commands[args[0]]
	if run == nil {
		fmt.Fprintf(sys.Stderr, "unknown command %q.\n\n%s", args[0], usage)
		return 2
	}
	c := &call{IO: sys, command: args[0]}
	err := c.parse(args[1:])
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		fmt.Fprintln(sys.Stderr, "kubectl strongroom:", err)
		return 2
	}
	if err := run(ctx, c); err != nil {
		if !errors.Is(err, errSaid) && !errors.Is(err, handover.ErrIncomplete) {
			fmt.Fprintln(sys.Stderr, "kubectl strongroom:", err)
		}
		return 1
	}
	return 0
}

// errSaid ends a command with code 1 that has said why already.
var errSaid = errors.New("said already")

// call is one run.
type call struct {
	IO
	command string
	names   []string

	kubeconfig, context, namespace, kind string
	timeout                              time.Duration
	login                                bool
	address                              string
	files                                []string
	all                                  bool
	mount, operatorNamespace             string
	authRef, serverNamespace             string
	apply                                bool
	outputDir                            string

	config *rest.Config
	kube   dynamic.Interface
}

// exportFlags defines the options of export, which uses no cluster.
func (c *call) exportFlags(flags *flag.FlagSet) {
	flags.StringVar(&c.namespace, "n", "", "Kubernetes `namespace` to write into the manifests (default none)")
	flags.StringVar(&c.namespace, "namespace", "", "same as -n")
	flags.StringVar(&c.authRef, "auth-ref", "", "`name` of the VaultAuth that the manifests refer to (if unset, the operator uses its default VaultAuth)")
	flags.StringVar(&c.serverNamespace, "server-namespace", "", "Vault `namespace` to export (default $VAULT_NAMESPACE, or the root namespace)")
	flags.StringVar(&c.address, "address", "", "`URL` of the server (default $VAULT_ADDR)")
	flags.DurationVar(&c.timeout, "timeout", 5*time.Minute, "maximum `time` for the export")
}

// clusterFlags defines the options of the other commands.
func (c *call) clusterFlags(flags *flag.FlagSet) {
	flags.StringVar(&c.kubeconfig, "kubeconfig", "", "kubeconfig `file` (default $KUBECONFIG, or ~/.kube/config)")
	flags.StringVar(&c.context, "context", "", "`name` of the kubeconfig context to use")
	flags.StringVar(&c.namespace, "n", "", "`namespace` (default: the namespace of the context)")
	flags.StringVar(&c.namespace, "namespace", "", "same as -n")

	switch c.command {
	case "adopt", "release":
		c.handoverFlags(flags)
	case "migrate":
		flags.Func("f", "`file` to read manifests from, or - for stdin; may be repeated (default: read the resources from the cluster)", func(name string) error {
			c.files = append(c.files, name)
			return nil
		})
		flags.BoolVar(&c.all, "A", false, "read resources from all namespaces")
		flags.StringVar(&c.mount, "mount", "secret", "KV `mount` to name in the adopt commands that migrate suggests")
		flags.StringVar(&c.operatorNamespace, "operator-namespace", "vault-secrets-operator", "`namespace` for the resources that replace ClusterSecretStores")
	default:
		flags.StringVar(&c.kind, "kind", "", "`kind` of the resource, if resources of several kinds have the same name")
		flags.DurationVar(&c.timeout, "timeout", 30*time.Second, "maximum `time` for the command")
	}

	if c.command == "explain" || c.command == "diff" {
		flags.StringVar(&c.address, "address", "", "`URL` at which this machine reaches the server (default: the server address that the resource uses)")
	}
	if c.command == "explain" {
		flags.BoolVar(&c.login, "login", false, "test logging in to the server with the resource's service account; you need permission to create tokens for that account")
	}
}

func (c *call) parse(args []string) error {
	flags := flag.NewFlagSet("kubectl strongroom "+c.command, flag.ContinueOnError)
	flags.SetOutput(c.Stderr)
	if c.command == "export" {
		c.exportFlags(flags)
	} else {
		c.clusterFlags(flags)
	}
	for len(args) > 0 { // options may stand behind names, as kubectl has it
		if err := flags.Parse(args); err != nil {
			return err
		}
		if args = flags.Args(); len(args) > 0 {
			c.names, args = append(c.names, args[0]), args[1:]
		}
	}

	want := 1
	switch c.command {
	case "adopt", "release":
		return c.checkHandoverFlags()
	case "migrate", "export":
		want = 0
	}
	if len(c.names) != want {
		return fmt.Errorf("%s takes %d name(s), not %d; see %s --help", c.command, want, len(c.names), c.command)
	}
	return nil
}

// connect reads the kubeconfig as kubectl does, exec plugins included.
func (c *call) connect() error {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = c.kubeconfig
	loader := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: c.context})
	config, err := loader.ClientConfig()
	if err != nil {
		return fmt.Errorf("read the kubeconfig: %w", err)
	}
	if c.namespace == "" {
		if c.namespace, _, err = loader.Namespace(); err != nil {
			return fmt.Errorf("read the kubeconfig: %w", err)
		}
	}

	c.config = config
	if c.kube, err = dynamic.NewForConfig(config); err != nil {
		return fmt.Errorf("connect to the cluster: %w", err)
	}
	return nil
}

// of gives the resources of one of the operator's kinds in a namespace.
func (c *call) of(kind, namespace string) dynamic.ResourceInterface {
	return c.kube.Resource(schema.GroupVersionResource{Group: group, Version: version, Resource: plural(kind)}).Namespace(namespace)
}

// find gives the resource that the command line names, of whichever kind has one of that name.
func (c *call) find(ctx context.Context) (*unstructured.Unstructured, error) {
	if err := c.connect(); err != nil {
		return nil, err
	}
	kind, name, found := strings.Cut(c.names[0], "/")
	if !found {
		kind, name = c.kind, c.names[0]
	}
	var among []string
	for _, each := range kinds() {
		if kind == "" || strings.EqualFold(kind, each) || strings.EqualFold(kind, plural(each)) {
			among = append(among, each)
		}
	}
	if len(among) == 0 {
		return nil, fmt.Errorf("%q is not one of %s", kind, strings.Join(kinds(), ", "))
	}
	var matches []*unstructured.Unstructured
	for _, each := range among {
		object, err := c.of(each, c.namespace).Get(ctx, name, metav1.GetOptions{})
		switch {
		case err == nil:
			matches = append(matches, object)
		case !apierrors.IsNotFound(err) && (len(among) == 1 || !apierrors.IsForbidden(err)):
			return nil, fmt.Errorf("get %s %s/%s: %w", each, c.namespace, name, err)
		}
	}
	switch len(matches) {
	case 1:
		return matches[0], nil
	case 0:
		return nil, fmt.Errorf("namespace %s has no resource (%s) named %s, or you lack permission to read it", c.namespace, strings.Join(among, ", "), name)
	}
	found2 := make([]string, len(matches))
	for i, object := range matches {
		found2[i] = object.GetKind()
	}
	return nil, fmt.Errorf("the kinds %s each have a resource named %s: pass --kind to choose one", strings.Join(found2, " and "), name)
}

// text is a string of an object; empty if there is none.
func text(object map[string]any, path ...string) string {
	value, _, _ := unstructured.NestedString(object, path...)
	return value
}

// ready is the Ready condition of a resource: its reason and message; empty while there is none. current tells whether
// it speaks of the spec as it is.
func ready(object *unstructured.Unstructured) (reason, message string, current bool) {
	conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
	for _, each := range conditions {
		condition, _ := each.(map[string]any)
		if condition["type"] == "Ready" {
			seen, _, _ := unstructured.NestedInt64(object.Object, "status", "observedGeneration")
			return text(condition, "reason"), text(condition, "message"), seen == object.GetGeneration()
		}
	}
	return "", "", false
}

func called(object *unstructured.Unstructured) string {
	return object.GetKind() + " " + object.GetNamespace() + "/" + object.GetName()
}
