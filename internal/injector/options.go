package injector

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/injector/patch"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/logs"
	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

const usage = `Usage: vault injector [options]

  Runs a Kubernetes admission webhook that adds an agent to every pod with the annotation
  vault.hashicorp.com/agent-inject. The Helm chart "vault" installs the webhook if you set injector.enabled=true.
  For the list of annotations, see docs/guides/injector.md.

  Every option has an environment variable, such as AGENT_INJECT_LISTEN for -listen.
  The options that configure agents are only defaults: a pod's annotations override them.

Options:

`

type options struct {
	listen            string
	kubeconfig        string
	certFile, keyFile string
	webhook           string   // MutatingWebhookConfiguration whose caBundle is set to the generated CA
	secret            string   // Secret that stores the generated certificate
	hosts             []string // DNS names in the generated certificate
	minVersion        uint16
	suites            []uint16
	native            string // auto, true or false
	metricsPath       string // URL path; empty disables metrics
	caFile            string // CA that agents use to verify the server
	ca                string // alternative to caFile: the CA certificate as PEM, which may be base64-encoded
	skipImageCheck    bool
	log               logs.Options
	annotations       map[string]string // default annotations; see patch.Cluster
}

// option is a setting that has both a flag and an environment variable.
type option struct {
	name, variable, usage string
	set                   settings.Setter
	isBool                bool // passing the flag without a value means true
	allowEmpty            bool // an empty environment variable sets the option to "" instead of being ignored
}

// annotationOption returns an option that sets the default value of an annotation.
func (o *options) annotationOption(name, variable, annotation, usage string) option {
	return option{name: name, variable: variable, usage: usage, allowEmpty: true, set: func(f settings.Field) error {
		o.annotations[annotation], _ = f.Value.(string)
		return nil
	}}
}

func (o *options) annotationBoolOption(name, variable, annotation, usage string) option {
	opt := o.annotationOption(name, variable, annotation, usage)
	opt.isBool = true
	opt.allowEmpty = false
	return opt
}

func (o *options) agentOptions() []option {
	return []option{
		o.annotationOption("vault-address", "VAULT_ADDR", "service", "`URL` of the server"),
		o.annotationOption("vault-image", "VAULT_IMAGE", "agent-image", "container `image` of agents"),
		o.annotationOption("vault-auth-type", "VAULT_AUTH_TYPE", "auth-type", "`type` of the auth method"),
		o.annotationOption("vault-auth-path", "VAULT_AUTH_PATH", "auth-path", "`path` of the auth method"),
		o.annotationOption("vault-namespace", "VAULT_NAMESPACE", "namespace", "Vault `namespace` that agents use"),
		o.annotationOption("proxy-address", "PROXY_ADDR", "proxy-address", "`URL` of an HTTP proxy between agents and the server"),
		o.annotationOption("run-as-user", "RUN_AS_USER", "agent-run-as-user", "user `ID` that agents run as"),
		o.annotationOption("run-as-group", "RUN_AS_GROUP", "agent-run-as-group", "group `ID` that agents run as"),
		o.annotationBoolOption("run-as-same-user", "RUN_AS_SAME_USER", "agent-run-as-same-user",
			"run agents as the user of the pod's first container"),
		o.annotationBoolOption("set-security-context", "SET_SECURITY_CONTEXT", "agent-set-security-context",
			"give agents a security context"),
		o.annotationBoolOption("revoke-on-shutdown", "REVOKE_ON_SHUTDOWN", "agent-revoke-on-shutdown",
			"make agents revoke their token when their pod stops"),
		o.annotationOption("cpu-request", "CPU_REQUEST", "agent-requests-cpu", "`amount` of CPU that agents request"),
		o.annotationOption("cpu-limit", "CPU_LIMIT", "agent-limits-cpu", "maximum `amount` of CPU that agents can use"),
		o.annotationOption("memory-request", "MEM_REQUEST", "agent-requests-mem", "`amount` of memory that agents request"),
		o.annotationOption("memory-limit", "MEM_LIMIT", "agent-limits-mem", "maximum `amount` of memory that agents can use"),
		o.annotationOption("ephemeral-storage-request", "EPHEMERAL_REQUEST", "agent-requests-ephemeral",
			"`amount` of ephemeral storage that agents request"),
		o.annotationOption("ephemeral-storage-limit", "EPHEMERAL_LIMIT", "agent-limits-ephemeral",
			"maximum `amount` of ephemeral storage that agents can use"),
		o.annotationOption("default-template", "DEFAULT_TEMPLATE", "agent-inject-default-template",
			"`format` for secrets that have no template: map or json"),
		o.annotationBoolOption("template-config-exit-on-retry-failure",
			"TEMPLATE_CONFIG_EXIT_ON_RETRY_FAILURE", "template-config-exit-on-retry-failure",
			"make an agent exit when the server repeatedly rejects its request for a secret"),
		o.annotationOption("template-static-secret-render-interval",
			"TEMPLATE_STATIC_SECRET_RENDER_INTERVAL", "template-static-secret-render-interval",
			"`interval` between reads of secrets that have no lease"),
		o.annotationOption("template-max-connections-per-host", "TEMPLATE_MAX_CONNECTIONS_PER_HOST", "template-max-connections-per-host",
			"maximum `number` of server connections that an agent uses to render templates"),
		o.annotationOption("auth-min-backoff", "AUTH_MIN_BACKOFF", "auth-min-backoff", "minimum `delay` before retrying a failed login"),
		o.annotationOption("auth-max-backoff", "AUTH_MAX_BACKOFF", "auth-max-backoff", "maximum `delay` before retrying a failed login"),
		o.annotationOption("disable-idle-connections", "DISABLE_IDLE_CONNECTIONS", "agent-disable-idle-connections",
			"agent `features`, such as templating, that must not keep idle connections open"),
		o.annotationOption("disable-keep-alives", "DISABLE_KEEP_ALIVES", "agent-disable-keep-alives",
			"agent `features`, such as templating, that must open a new connection for each request"),
	}
}

func (o *options) injectorOptions() []option {
	log := o.log.Settings()
	return []option{
		{name: "listen", usage: "`address` to listen on", set: settings.Text(&o.listen)},
		{name: "kubeconfig", usage: "`path` of a kubeconfig, for running outside Kubernetes", set: settings.Text(&o.kubeconfig)},
		{name: "log-level", usage: "log `level`: trace, debug, info, warn or error", set: log["log_level"]},
		{name: "log-format", usage: "log `format`: standard or json", set: log["log_format"]},
		{name: "tls-cert-file", usage: "PEM `file` with the certificate of the webhook", set: settings.Text(&o.certFile)},
		{name: "tls-key-file", usage: "PEM `file` with the private key of the webhook", set: settings.Text(&o.keyFile)},
		{
			name:  "tls-auto",
			usage: "create and renew the certificate, and add its CA to the MutatingWebhookConfiguration with this `name`",
			set:   settings.Text(&o.webhook),
		},
		{name: "tls-auto-hosts", usage: "comma-separated DNS `names` for the -tls-auto certificate", set: settings.Texts(&o.hosts)},
		{
			name:  "tls-auto-secret",
			usage: "`name` of the Secret that stores the -tls-auto certificate; the CA is stored in a second Secret, NAME-ca",
			set:   settings.Text(&o.secret),
		},
		{name: "tls-min-version", usage: "minimum TLS `version`: tls12 or tls13", set: new(settings.Decoder).TLSVersion(&o.minVersion)},
		{name: "tls-cipher-suites", usage: "comma-separated cipher `suites` for TLS 1.2", set: settings.CipherSuites(&o.suites)},
		{
			name:  "native-sidecars",
			usage: "run agents as native sidecars: true, false, or `auto` (only if every node supports native sidecars)",
			set:   settings.OneOf(&o.native, "auto", "true", "false"),
		},
		{
			name:   "skip-image-check",
			usage:  "accept an agent image even if its name suggests that it is a Vault or OpenBao image",
			set:    settings.Boolean(&o.skipImageCheck),
			isBool: true,
		},
		{name: "telemetry-path", usage: "URL `path` for Prometheus metrics, such as /metrics", set: settings.Text(&o.metricsPath)},
		{name: "vault-ca-file", usage: "PEM `file` with the CAs that agents use to verify the server", set: settings.Text(&o.caFile)},
		{
			name:  "vault-cacert-bytes",
			usage: "PEM `string` with the CAs that agents use to verify the server; it may be base64-encoded",
			set:   settings.Text(&o.ca),
		},
	}
}

// parse reads the options from the environment and from args. A flag overrides its environment variable.
func parse(args []string, lookup func(string) (string, bool), help io.Writer) (*options, error) {
	o := &options{
		listen:      ":8080",
		minVersion:  tls.VersionTLS12,
		native:      "auto",
		secret:      "vault-injector-certs",
		log:         logs.Options{Level: "info", Format: "standard"},
		annotations: map[string]string{"agent-image": "strongroom"},
	}

	flags := flag.NewFlagSet("injector", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	var errs []error
	for _, opt := range append(o.injectorOptions(), o.agentOptions()...) {
		variable := "AGENT_INJECT_" + cmp.Or(opt.variable, strings.ToUpper(strings.ReplaceAll(opt.name, "-", "_")))
		apply := func(origin, text string) error {
			return opt.set(settings.Field{Name: opt.name, At: settings.Position{File: origin}, Value: text})
		}

		text, isSet := lookup(variable)
		emptyApplies := isSet && opt.allowEmpty
		if text != "" || emptyApplies {
			errs = append(errs, apply(variable, text))
		}

		declare := flags.Func
		if opt.isBool {
			declare = flags.BoolFunc
		}
		declare(opt.name, opt.usage+" ("+variable+")", func(text string) error { return apply("command line", text) })
	}

	err := spelling.ParseFlags(flags, args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(help, usage)
		flags.SetOutput(help)
		flags.PrintDefaults()
		return nil, err
	}
	errs = append(errs, err)

	if o.native == "false" {
		o.annotations["agent-native-sidecar"] = "false"
	}

	if err := errors.Join(errs...); err != nil {
		return o, err
	}
	return o, o.check(flags.Args())
}

func (o *options) check(rest []string) error {
	switch {
	case len(rest) > 0:
		return fmt.Errorf("unexpected argument %q", rest[0])
	case (o.certFile == "") != (o.keyFile == ""):
		return errors.New("-tls-cert-file and -tls-key-file must be set together")
	case o.certFile == "" && o.webhook == "":
		return errors.New("no certificate: set -tls-cert-file and -tls-key-file, " +
			"or set -tls-auto to the name of the MutatingWebhookConfiguration")
	case o.certFile == "" && len(o.hosts) == 0:
		return errors.New("-tls-auto needs -tls-auto-hosts: " +
			"the DNS names that the API server uses to reach the webhook, such as vault-agent-injector-svc.vault.svc")
	case o.annotations["service"] == "":
		return errors.New("-vault-address is missing: set it to the URL of the server that agents connect to")
	case !o.skipImageCheck && patch.IsForeignImage(o.annotations["agent-image"]):
		return fmt.Errorf("-vault-image: the agent in %s cannot read the configuration that this injector generates. "+
			"Use Strongroom's image, or add -skip-image-check if this image contains Strongroom", o.annotations["agent-image"])
	}
	return nil
}

func (o *options) cluster() (patch.Cluster, error) {
	c := patch.Cluster{Defaults: o.annotations, CA: []byte(o.ca), Native: o.native == "true", SkipImageCheck: o.skipImageCheck}
	// Plain PEM never decodes as base64, so a value that does was base64-encoded.
	if decoded, err := base64.StdEncoding.DecodeString(o.ca); err == nil {
		c.CA = decoded
	}

	if o.caFile != "" {
		var err error
		c.CA, err = os.ReadFile(o.caFile)
		if err != nil {
			return c, fmt.Errorf("-vault-ca-file: %w", err)
		}
	}
	return c, nil
}
