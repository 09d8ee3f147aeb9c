package tlssecret

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

const usage = `Usage: strongroom tls ensure -secret=NAME [options]

  Creates and renews a TLS certificate for servers in Kubernetes, and the CA that signs it. If everything is up to date, the
  command changes nothing:

      $ strongroom tls ensure -secret=vault-tls -namespace=vault -dns-name=vault.vault.svc \
            -dns-name='*.vault-internal' -ip-address=127.0.0.1

  The Secret NAME, of type kubernetes.io/tls, contains tls.crt, tls.key and ca.crt. Clients must trust the CAs in ca.crt. The Secret NAME-ca
  contains the CA and its key; clients never need that Secret. Servers mount the Secret NAME and load each new certificate from it.

  A new certificate is created when the old one expires within -renew-before, when the names change, or when you pass -force. The CA is
  valid ten times as long as a certificate. A new CA is added to ca.crt about twice -valid before it issues certificates. This gives
  you time to update copies of ca.crt.

  Certificates are valid from this binary's build date, so they still work after a wrong clock is corrected. This backdating stops at
  a total of 824 days, because macOS and iOS refuse longer certificates. If the clock is before the build date, or after the expiry of
  every CA, the command issues nothing.

  Run this command during installation, and once a day from a cron job. Concurrent runs are safe. The pod's service account needs the
  verbs get, create and update on secrets in the namespace. Outside Kubernetes, set -kubeconfig. If either Secret exists but this
  command did not create it, the command reports an error and changes nothing. If the CA's key was stolen, delete both Secrets and run the
  command again.

Options:

`

// Main is the command "tls": args are those after the word. It returns the exit code: 0 when the Secrets are as they should be, 1 for wrong usage,
// 2 when Kubernetes does not let it be so.
func Main(ctx context.Context, buildDate string, args []string, stdout, stderr io.Writer) int {
	if len(args) == 0 || args[0] != "ensure" && !strings.HasPrefix(args[0], "-") {
		fmt.Fprint(stderr, "Error: the only subcommand is \"tls ensure\"; run \"tls ensure -h\" for help\n")
		return 1
	}
	if args[0] == "ensure" {
		args = args[1:]
	}
	r, kubeconfig, err := parseFlags(args, stdout)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		fmt.Fprintln(stderr, "Error:", err)
		return 1
	}

	r.Built, _ = time.Parse(time.RFC3339, buildDate) // a plain "go build" sets none
	if err := run(ctx, r, kubeconfig, stdout); err != nil {
		fmt.Fprintln(stderr, "Error:", err)
		return 2
	}
	return 0
}

func parseFlags(args []string, help io.Writer) (r Request, kubeconfig string, err error) {
	flags := flag.NewFlagSet("tls ensure", flag.ContinueOnError)
	flags.SetOutput(io.Discard) // the error goes to the caller alone
	flags.StringVar(&r.Name, "secret", "", "`name` of the certificate's Secret; the CA is stored in the Secret NAME-ca")
	flags.StringVar(&r.Namespace, "namespace", "", "`namespace` of the Secrets; defaults to the namespace of the pod or of the kubeconfig context")
	flags.Func("dns-name", "DNS `name` for the certificate, or a comma-separated list; may be repeated", func(s string) error {
		for name := range strings.SplitSeq(s, ",") {
			if name = strings.TrimSpace(name); name != "" {
				r.Names.DNS = append(r.Names.DNS, name)
			}
		}
		return nil
	})
	flags.Func("ip-address", "IP `address` for the certificate, or a comma-separated list; may be repeated", func(s string) error {
		for text := range strings.SplitSeq(s, ",") {
			ip := net.ParseIP(strings.TrimSpace(text))
			if ip == nil {
				return fmt.Errorf("%q is not an IP address", text)
			}
			r.Names.IP = append(r.Names.IP, ip)
		}
		return nil
	})
	flags.DurationVar(&r.Valid, "valid", 8760*time.Hour, "lifetime of a certificate")
	flags.DurationVar(&r.RenewBefore, "renew-before", 2920*time.Hour, "renew the certificate this long before it expires")
	flags.BoolVar(&r.Force, "force", false, "create a new certificate even if the current one is valid")
	flags.StringVar(&kubeconfig, "kubeconfig", "", "`path` of a kubeconfig, for use outside Kubernetes")
	if err := spelling.ParseFlags(flags, args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			fmt.Fprint(help, usage)
			flags.SetOutput(help)
			flags.PrintDefaults()
			return r, "", err
		}
		return r, "", fmt.Errorf("%w; \"tls ensure -h\" lists the options", err)
	}
	switch {
	case flags.NArg() > 0:
		return r, "", fmt.Errorf("unexpected argument %q; \"tls ensure -h\" lists the options", flags.Arg(0))
	case r.Name == "":
		return r, "", errors.New("-secret is required: set it to the name of the Secret for the certificate")
	case len(r.Names.DNS)+len(r.Names.IP) == 0:
		return r, "", errors.New("-dns-name or -ip-address is required: list the names and addresses that clients use to reach the server")
	case r.RenewBefore <= 0 || r.Valid < time.Hour || r.RenewBefore >= r.Valid:
		return r, "", errors.New("-valid must be at least an hour, and -renew-before must be greater than 0 and less than -valid")
	}
	return r, kubeconfig, nil
}

func run(ctx context.Context, r Request, kubeconfig string, stdout io.Writer) error {
	var client *kube.Client
	var err error
	if kubeconfig != "" {
		client, err = kube.Kubeconfig(kubeconfig)
	} else {
		client, err = kube.InCluster(kube.InPod())
	}
	if err != nil {
		return err
	}
	if r.Namespace = cmp.Or(r.Namespace, client.Namespace()); r.Namespace == "" {
		return errors.New("cannot determine the namespace: set -namespace")
	}

	r.KeepInKit = os.Getenv("VAULT_K8S_KIT") == "true"
	r.KitCA = os.Getenv(KitKey)

	got, err := Ensure(ctx, client, r)
	if err != nil {
		return err
	}
	fmt.Fprintln(stdout, got.text(r))
	return nil
}

// text says what there is now.
func (got Result) text(r Request) string {
	done := "is valid, so nothing was changed"
	if got.Reason != "" {
		done = "was created (" + got.Reason + ")"
	}
	text := fmt.Sprintf("The certificate in Secret %s/%s %s. It expires on %s and covers %s.", r.Namespace, r.Name, done,
		got.Cert.NotAfter.UTC().Format(time.RFC3339), strings.Join(append(append([]string(nil), got.Cert.DNSNames...), ips(got.Cert.IPAddresses)...), ", "))
	if got.Trusted > 1 {
		text += fmt.Sprintf(" The Secret's ca.crt contains %d CAs, because the CA is being rotated. Both the old and the new CA are trusted.", got.Trusted)
	}
	return text
}

func ips(list []net.IP) []string {
	var out []string
	for _, ip := range list {
		out = append(out, ip.String())
	}
	return out
}
