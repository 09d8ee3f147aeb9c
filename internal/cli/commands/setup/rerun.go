package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/usertext"
)

const passKitAdvice = `Use "kubectl exec -i", and end the command with "< recovery-kit.yaml"`

// readKitFile reads all of stdin before a kit is printed, because stdout may be the same file.
func (s *clusterSetup) readKitFile(ctx context.Context) error {
	if s.InIsDevice {
		return nil
	}

	fmt.Fprintln(s.Stderr, "Reading the kit's file from stdin...")
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	content, err := s.ReadStdin(ctx)
	if err != nil {
		return cli.Usagef("Error reading the kit from stdin: %v. %s", err, passKitAdvice)
	}
	if len(content) == cli.MaxTyped {
		return cli.Usagef("The file on stdin is too large to be a recovery kit. %s", passKitAdvice)
	}

	text, err := usertext.Decode(content)
	if err != nil {
		return cli.Usagef("Error reading the kit from stdin: %w", err)
	}
	s.file = kitFile(usertext.Lines(text))
	return nil
}

// checkKitFile refuses, before anything changes, a run that would add a second kit or drop the keys of the first.
func (s *clusterSetup) checkKitFile(initialized bool) error {
	switch {
	case s.rewriteKit && s.file.isBlank():
		return cli.Usagef("-rewrite-kit found no kit on stdin. %s", passKitAdvice)
	case s.checkKit && s.InIsDevice && initialized:
		return cli.Usagef("-check-kit found no file on stdin. %s", passKitAdvice)
	case !initialized && !s.file.isBlank():
		return cli.Usagef("Nothing was initialized, because the kit's file is not empty, " +
			"but this cluster is, and its BACKUP_URL has no backup.\n" +
			"To recover the kit's cluster, correct and apply the kit. For a new cluster, rename the file, and run this command again")
	}
	return nil
}

// resumeWithKit completes a cluster whose owner already has a kit.
func (s *clusterSetup) resumeWithKit(ctx context.Context) (err error) {
	if err := s.checkSeals(ctx); err != nil {
		return err
	}

	s.kit.KitKeys, _, err = s.loadKeys(ctx)
	if err != nil {
		return err
	}

	if s.rewriteKit {
		return s.printRewrittenKit(ctx)
	}

	// The verdict on the kit follows a failure too, because the pod's copy of the keys expires.
	finishErr := s.finishWithoutKit(ctx)
	code := cli.Report(s.IO, finishErr)
	secretErr := s.compareKit()
	keysErr := s.testKitKeys(ctx)
	if secretErr != nil {
		cli.Report(s.IO, keysErr)
		return secretErr
	}
	if keysErr != nil {
		return keysErr
	}
	return cli.Silent(code)
}

func (s *clusterSetup) finishWithoutKit(ctx context.Context) error {
	if err := s.configure(ctx); err != nil {
		return err
	}
	if err := s.recreateAdmin(ctx); err != nil {
		return err
	}
	return s.printReport(ctx)
}

// recreateAdmin appends a new password if the user is missing. The kit's may have leaked, or be a note such as "in the safe".
func (s *clusterSetup) recreateAdmin(ctx context.Context) error {
	found, err := s.read(ctx, adminUser, nil)
	if err != nil {
		return err
	}
	if found {
		return nil
	}

	s.kit.Password = rand.Text()
	addition := fmt.Sprintf("\n# This replaces the password above.\n# %s %s\n", keyshare.PasswordLabel, s.kit.Password)
	if _, err := fmt.Fprint(s.Stdout, addition); err != nil {
		return cli.APIError("Error writing the kit", err)
	}
	s.file += kitFile(addition)

	s.Warn("The user admin was missing. Its new password is at the end of the kit.")
	return s.ensureAdmin(ctx)
}

func (s *clusterSetup) compareKit() error {
	if problems := s.file.problems(s.kit); problems != nil {
		return cli.Usagef("\nThe recovery kit needs an update:\n\n  * %s\n\nIf you edited it, apply it, and wait two minutes. Otherwise, %s",
			strings.Join(problems, "\n  * "), s.rewriteAdvice())
	}

	fmt.Fprintln(s.Stderr, "\nThe kit's Secret is current, so no kit was added.")
	s.warnOfMissingKeys(s.file.keys(s.kit))
	if !s.file.hasCurrentSteps(s.kit) {
		s.Warn("Its recovery steps differ from this installation's. To update them, " + s.rewriteAdvice())
	}
	return nil
}

func (s *clusterSetup) rewriteAdvice() string {
	namespace := cmp.Or(s.Env("VAULT_K8S_NAMESPACE"), "vault")
	pod := cmp.Or(s.Env("VAULT_K8S_POD_NAME"), "vault-0")
	return "rewrite it as one kit that keeps its password and key shares. Copy this without the #|:\n\n    " +
		doctor.RewriteKitCommand(namespace, pod)
}

// printRewrittenKit skips the report, because its exit code decides whether the shell replaces the file.
func (s *clusterSetup) printRewrittenKit(ctx context.Context) error {
	// Skip configure if the pod still has the first run's keys: they could expire while an unreachable bucket makes it fail.
	if s.kit.Shares == nil {
		if err := s.configure(ctx); err != nil {
			return err
		}
	}

	s.kit.KitKeys = s.file.keys(s.kit)
	if err := s.printKit(); err != nil {
		return err
	}

	s.warnOfMissingKeys(s.kit.KitKeys)
	if _, conflict := keyshare.ParseKitKeys(string(s.file)); conflict {
		s.Warn("WARNING! The old file has several different passwords or lists of shares. " +
			"The new kit has only the last, so test them.")
	}
	if s.file.hasOtherUnsealKey(s.kit) {
		s.Warn("WARNING! The old kit has another UNSEAL_KEY. Keep it for its backups. " +
			"It may be another cluster's, so test the new kit's password and shares.")
	}

	fmt.Fprintln(s.Stderr, "Copy anything else that you added to the old kit. Then print the new kit, or put it in a password manager.")
	return nil
}

func (s *clusterSetup) warnOfMissingKeys(keys keyshare.KitKeys) {
	if keys.Password == "" {
		s.Warn("The kit lacks admin's password. Add it by hand.")
	}
	if keys.Shares == nil {
		s.Warn("The kit lacks the key shares. Add them by hand.")
	}
}
