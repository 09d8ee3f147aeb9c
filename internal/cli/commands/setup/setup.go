package setup

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
	"github.com/strongroom/strongroom/internal/doctor"
)

func Command() *cli.Command {
	return &cli.Command{
		Name: "setup", Synopsis: "Finish the recommended set-up and print the recovery kit",
		Usage: "[options]", Output: cli.Plain, Manifest: true,
		Help: `
Finishes a Helm release that has recommended=true. Run it in the first pod:

    $ kubectl exec -i -n vault vault-0 -- {cmd} -check-kit >> recovery-kit.yaml < recovery-kit.yaml

It initializes an empty cluster, and revokes that root token. In an existing cluster, log in first. It adds what is
missing of secret/, Kubernetes logins, the user admin and the backup schedule, so you can run it again.

The recovery kit goes to standard output. For an hour, another run in the same pod repeats a new cluster's key
shares and password. The command ends with the report and exit code of "operator doctor".`,
		Setup: func(f *flag.FlagSet) cli.Action {
			s := new(clusterSetup)
			f.StringVar(&s.dir, "dir", "/vault", "`Directory` in which the chart mounts config/ and recovery/.")
			f.BoolVar(&s.platform, "platform-role", false,
				"Also give the service account vault-config in this namespace full control, to manage the server from Git.")
			f.BoolVar(&s.apps, "apps-role", false,
				"In an existing cluster, let each Kubernetes namespace read secret/apps/NAMESPACE/. A new cluster always gets this role.")
			f.BoolVar(&s.allowShared, "allow-shared-prefix", false, "Back up to BACKUP_URL even if another cluster does.")
			f.BoolVar(&s.offsite, "confirm-offsite", false,
				"Confirm that the bucket is outside the cluster, although its address is private.")
			f.DurationVar(&s.timeout, "timeout", 2*time.Minute, "How long to wait for the servers at each step.")
			f.BoolVar(&s.checkKit, "check-kit", false, "If stdin has a kit, print no other. Exit with 1 if it is outdated, or its password or key shares do not work, or it has neither.")
			f.BoolVar(&s.rewriteKit, "rewrite-kit", false, "Print a current kit with the password and shares from stdin, and no report.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if c.Options.Curl || c.Options.Policy {
					return cli.Usagef("This command sends many requests, so it does not support -output-curl-string or -output-policy")
				}
				if s.checkKit && s.rewriteKit {
					return cli.Usagef("Pass only -check-kit. If the kit is outdated, it prints the command that rewrites it")
				}

				s.Call = c
				s.client = client.WithNamespace("")
				s.client.SetWrappingLookupFunc(func(string, string) string { return "" })
				return s.run(ctx)
			}).Action()
		},
	}
}

const startOverAdvice = "choose another BACKUP_URL, and delete the pods and their volumes"

// clusterSetup is one run of "operator setup".
type clusterSetup struct {
	*cli.Call
	client      *api.Client
	dir         string
	platform    bool
	apps        bool
	allowShared bool
	offsite     bool
	timeout     time.Duration
	kit         recoveryKit
	checkKit    bool
	rewriteKit  bool
	file        kitFile // from stdin
}

func (s *clusterSetup) run(ctx context.Context) error {
	if s.checkKit || s.rewriteKit {
		if err := s.readKitFile(ctx); err != nil {
			return err
		}
	}

	status, err := s.awaitServer(ctx)
	if err != nil {
		return err
	}
	if status.Trial {
		return cli.Responsef("This server is in trial mode, which needs no set-up and has no kit of its own. " +
			"Run this command on the production cluster")
	}

	s.kit, err = readKit(s.dir, s.Env)
	if err != nil {
		return err
	}

	lock, err := s.lock(ctx)
	if err != nil {
		return err
	}
	defer lock.Close()

	status, err = s.reloadTokenAndStatus(ctx)
	if err != nil {
		return err
	}

	if err := s.checkKitFile(status.Initialized); err != nil {
		return err
	}
	if !s.file.isBlank() {
		_ = lock.Close()
		return s.resumeWithKit(ctx)
	}

	setUp := s.initialize
	if status.Initialized {
		setUp = s.resume
	}
	if err := setUp(ctx); err != nil {
		return err
	}
	_ = lock.Close() // the report can take minutes

	if status.Initialized && !s.checkKit {
		s.Warn("If the file already had a kit, it now has two. In that case, " + s.rewriteAdvice() + "\n")
	}
	return s.printReport(ctx)
}

func (s *clusterSetup) printKit() error {
	_, err := fmt.Fprint(s.Stdout, s.kit.render())
	return cli.APIError("Error writing the kit", err)
}

// printReport waits for the other servers to join, and for the first rehearsal.
func (s *clusterSetup) printReport(ctx context.Context) (err error) {
	replicas, _ := os.ReadFile(filepath.Join(s.dir, "config", "replicas"))
	fewReplicas := string(replicas) == "1" || string(replicas) == "2"

	var report doctor.Report
	_ = s.await(ctx, "Checking the cluster", func() error { // the report itself says what is wrong
		report, err = sysapi.FetchReport(ctx, s.client)
		if err != nil {
			return err
		}

		if onlyOwnerCanFix(report, fewReplicas) {
			return nil
		}
		return sysapi.DoctorExitError(report) // an error makes await check again
	})
	if err != nil {
		return err
	}

	fmt.Fprintf(s.Stderr, "\n%s\n", sysapi.FormatReport(report, cli.Unpainted))
	if s.file.isBlank() {
		fmt.Fprintln(s.Stderr, "\nPrint the recovery kit, or put it in a password manager. It also says how to log in.")
	}
	return sysapi.DoctorExitError(report)
}

// await repeats check until it succeeds or the timeout passes, and returns its last error.
func (s *clusterSetup) await(ctx context.Context, step string, check func() error) error {
	fmt.Fprintln(s.Stderr, step+"...")

	deadline := time.Now().Add(s.timeout)
	for {
		err := check()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if !timing.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// awaitServer waits until the server is unsealed, is a trial, or is empty and has nothing to restore. It prints each new obstacle.
func (s *clusterSetup) awaitServer(ctx context.Context) (status *sysapi.SealStatus, err error) {
	if _, err := readKitHeader(s.dir); err != nil {
		return nil, err
	}

	printed := ""
	err = s.await(ctx, "Waiting for the server", func() error {
		status, err = sysapi.FetchStatus(ctx, s.client)
		if err != nil {
			return err
		}

		nothingToRestore := status.Restore != nil && status.Restore.State == "no-snapshot"
		if !status.Sealed || status.Trial || nothingToRestore {
			return nil
		}

		if text := strings.Join(status.Warnings, "\n"); text != printed {
			printed = text
			s.Warnings(status.Warnings)
		}
		if status.Restore != nil && status.Restore.State == "restored" {
			return errors.New("it has restored a backup that UNSEAL_KEY does not decrypt. " +
				"To recover that cluster, apply its recovery kit. For a new cluster, keep that backup, " + startOverAdvice)
		}
		return errors.New(`it is still sealed, and "vault status" says why. ` +
			"If you correct the Secret, run this command again two minutes later")
	})
	return status, cli.APIError("The server is not ready", err)
}

// initialize creates the cluster, and exchanges its root token for a login as the administrator.
// It prints the kit as soon as the keys exist, so that no later failure loses them.
func (s *clusterSetup) initialize(ctx context.Context) error {
	shielded, release := s.Shield(ctx) // an interrupt would leave nobody able to log in
	defer release()

	request := &sysapi.InitRequest{RecoveryShares: 5, RecoveryThreshold: 3}
	keys, err := sysapi.PostInit(shielded, s.client, request)
	if err != nil {
		return cli.APIError("Error initializing", err)
	}

	s.kit.Shares = keys.RecoveryKeys // in hexadecimal: on paper, base64 confuses l with I
	s.kit.Password = rand.Text()
	_, printErr := fmt.Fprint(s.Stdout, s.kit.render()) // reported below, after switchToAdmin has saved the keys

	s.client.SetToken(keys.RootToken)
	if err := s.await(shielded, "Creating the user admin", func() error { return s.switchToAdmin(shielded) }); err != nil {
		return fmt.Errorf("%w\n\nKeep the kit. Log in with the root token %s, "+
			"run this command again with -apps-role, and then revoke that token", err, keys.RootToken)
	}
	if err := s.client.Auth().Token().RevokeTreeWithContext(shielded, keys.RootToken); err != nil {
		return cli.APIError("Keep the kit, revoke the root token "+keys.RootToken+", and run this command again", err)
	}
	release()

	if printErr != nil {
		return cli.APIError("Error writing the kit. Run this command again within an hour", printErr)
	}
	return s.configure(ctx)
}

func (s *clusterSetup) switchToAdmin(ctx context.Context) error {
	// Once admin can log in, the cluster is no longer new. So this comes first, and no later run repeats it.
	if err := s.ensureAppsRole(ctx); err != nil {
		return err
	}
	if err := s.ensureAdmin(ctx); err != nil {
		return err
	}

	login, err := s.client.Logical().WriteWithContext(ctx, "auth/userpass/login/admin", map[string]any{"password": s.kit.Password})
	if err != nil {
		return cli.APIError("Error logging in as admin", err)
	}
	s.client.SetToken(login.Auth.ClientToken)

	if err := s.saveKeys(ctx); err != nil {
		return err
	}
	keeper, err := s.TokenKeeper()
	if err != nil {
		return err
	}
	return keeper.Write(login.Auth.ClientToken)
}

// checkSeals refuses a kit whose key would not decrypt the backups. The report tests each seal.
func (s *clusterSetup) checkSeals(ctx context.Context) error {
	var report struct{ Data doctor.Report }
	err := cli.RequestJSON(ctx, s.client, http.MethodGet, "sys/doctor", nil, &report)
	if cli.IsStatus(err, http.StatusForbidden) {
		return cli.Responsef("The cluster already exists, so this command needs an administrator's login in this pod:\n\n" +
			"    vault login -method=userpass username=admin\n\n" +
			"If the cluster has no such user yet, run vault login with a root token.\n" +
			"Only if you never got a kit, and the cluster holds no data: " + startOverAdvice)
	}
	if err != nil {
		return cli.APIError("Error checking the cluster", err)
	}

	for _, check := range report.Data.Checks {
		for _, f := range append(check.Findings, check.Accepted...) {
			if strings.HasPrefix(f.Code, "seal_") {
				return cli.Responsef("No kit was written, because its key might not unseal a backup. %s\n\n    %s",
					cli.Printable(f.Message), cli.Printable(f.Fix))
			}
		}
	}
	return nil
}

// resume completes an existing cluster. Its kit may replace a good one, so the seal and the bucket must work first.
func (s *clusterSetup) resume(ctx context.Context) error {
	if err := s.checkSeals(ctx); err != nil {
		return err
	}

	saved, hasSavedKeys, err := s.loadKeys(ctx)
	if err != nil {
		return err
	}
	if hasSavedKeys { // the same pod, and so the same kit
		s.kit.KitKeys = saved
		const notice = "This kit has the cluster's FIRST password and shares, even if they changed."
		if _, err := fmt.Fprintln(s.Stdout, s.kit.render()+"# "+notice); err != nil {
			return cli.APIError("Error writing the kit", err)
		}
		s.Warn(notice)
		return s.configure(ctx)
	}

	if err := s.configure(ctx); err != nil {
		return err
	}

	adminExists, err := s.read(ctx, adminUser, nil)
	if err != nil {
		return err
	}
	if adminExists {
		s.Warn("The user admin keeps its password and policies. Test its login before you revoke a root token.")
		return s.printKit()
	}

	s.kit.Password = rand.Text()
	if err := s.printKit(); err != nil {
		return err
	}
	return s.ensureAdmin(ctx)
}
