package engines

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func SSHCommand() *cli.Command {
	return &cli.Command{
		Name: "ssh", Synopsis: "Log in to a host over SSH",
		Usage: "[options] [USER@]HOST [SSH OPTIONS] [COMMAND]", Min: 1, Max: -1, Output: cli.Fielded, Verbatim: true,
		Help: `
Gets credentials from an SSH secrets engine, and logs in to a host with the local ssh client.
All arguments after this command's own options are passed to ssh unchanged.

Sign your public key, and log in with the certificate:

    $ {cmd} -mode=ca -role=my-role ubuntu@host.example.com

Log in with a one-time password. If sshpass is installed, it enters the password for you:

    $ {cmd} -mode=otp -role=my-role ubuntu@10.0.0.1 -p 2222`,
		Setup: func(f *flag.FlagSet) cli.Action {
			s := &sshLogin{}
			f.StringVar(&s.mode, "mode", "", "How to log in: \"ca\" (with a signed key) or \"otp\" (with a one-time password).")
			cli.Offer(f, "mode", "ca", "otp")
			f.StringVar(&s.role, "role", "", "Name of the role in the SSH engine.")
			f.StringVar(&s.mount, "mount-point", "ssh/", "Path of the SSH engine.")
			f.BoolVar(&s.noExec, "no-exec", false, "Print the credentials, and do not log in.")
			f.StringVar(&s.hostKeyChecking, "strict-host-key-checking", "", "Value of ssh's StrictHostKeyChecking option: "+
				"\"yes\", \"ask\", \"accept-new\" or \"no\" (VAULT_SSH_STRICT_HOST_KEY_CHECKING). "+
				"Without this flag, ssh's own configuration applies.")
			cli.Offer(f, "strict-host-key-checking", "yes", "ask", "accept-new", "no")
			f.StringVar(&s.knownHosts, "user-known-hosts-file", "", "`File` for ssh's UserKnownHostsFile option "+
				"(VAULT_SSH_USER_KNOWN_HOSTS_FILE). Without this flag, ssh's own configuration applies.")
			f.StringVar(&s.hostMount, "host-key-mount-point", "", "Path of the SSH engine that signs host keys "+
				"(VAULT_SSH_HOST_KEY_MOUNT_POINT). "+
				"ssh then accepts the destination's host key only if this engine signed it, and no known_hosts file marks it @revoked. "+
				"A jump host is not checked against this CA: ssh's own configuration applies to it.")
			f.StringVar(&s.hostNames, "host-key-hostnames", "", "Comma-separated host names (VAULT_SSH_HOST_KEY_HOSTNAMES). "+
				"ssh trusts the CA at -host-key-mount-point only for these hosts. The default is \"*\".")
			f.StringVar(&s.privateKeyPath, "private-key-path", "", "`File` with your private key. "+
				"The default is the first of id_rsa, id_ed25519 and id_ecdsa found in ~/.ssh. Applies only to -mode=ca.")
			f.StringVar(&s.publicKeyPath, "public-key-path", "", "`File` with your public key. "+
				"The default is the private key's path plus .pub. Applies only to -mode=ca.")
			f.StringVar(&s.principals, "valid-principals", "", "Comma-separated principals for the certificate. "+
				"The default is the user name that ssh logs in with. Applies only to -mode=ca.")
			f.StringVar(&s.executable, "ssh-executable", "", "`Path` of the ssh binary to run (VAULT_SSH_EXECUTABLE). The default is ssh.")
			return s.run
		},
	}
}

type sshLogin struct {
	mode, role, mount             string
	noExec                        bool
	hostKeyChecking, knownHosts   string
	hostMount, hostNames          string
	privateKeyPath, publicKeyPath string
	principals                    string
	executable                    string

	dir         string   // temporary files of the session
	hostOptions []string // the result of hostKeyOptions
}

// sshTarget is the destination that ssh would connect to.
type sshTarget struct{ user, host, port string }

func (s *sshLogin) run(ctx context.Context, c *cli.Call) error {
	c.WarnOfPassedFlags()

	s.mode = strings.ToLower(s.mode)
	var login func(context.Context, *cli.Call, *api.Client, sshTarget) error
	switch s.mode {
	case "ca":
		login = s.loginWithCertificate
	case "otp":
		login = s.loginWithOTP
	case "dynamic":
		return cli.Usagef("-mode=dynamic is not supported: use ca or otp, with a role of that type")
	default:
		return cli.Usagef("-mode must be ca (for a signed key) or otp (for a one-time password)")
	}

	switch {
	case s.role == "":
		return cli.Usagef("-role is missing: pass the name of a role in the SSH engine")
	case s.principals != "" && s.mode != "ca":
		return cli.Usagef("-valid-principals applies only to certificates: use -mode=ca, or leave the flag out")
	}

	s.executable = cmp.Or(s.executable, c.Env("VAULT_SSH_EXECUTABLE"), "ssh")
	s.mount = cli.CleanPath(s.mount)
	s.hostKeyChecking = cmp.Or(s.hostKeyChecking, c.Env("VAULT_SSH_STRICT_HOST_KEY_CHECKING"))
	s.knownHosts = cmp.Or(s.knownHosts, c.Env("VAULT_SSH_USER_KNOWN_HOSTS_FILE"))

	hostMount := cmp.Or(s.hostMount, c.Env("VAULT_SSH_HOST_KEY_MOUNT_POINT"))
	wantsHostCA := hostMount != "" || c.Given("host-key-mount-point")
	s.hostMount = cli.CleanPath(cmp.Or(s.hostMount, strings.TrimSpace(hostMount)))
	if wantsHostCA && s.hostMount == "" {
		return cli.Usagef("-host-key-mount-point (VAULT_SSH_HOST_KEY_MOUNT_POINT) is %q: "+
			"pass the path of the SSH engine that signs host keys, or leave it out", hostMount)
	}
	s.hostNames = cmp.Or(s.hostNames, c.Env("VAULT_SSH_HOST_KEY_HOSTNAMES"), "*")

	client, err := c.Client()
	if err != nil {
		return err
	}
	config, err := readSSHConfig(ctx, s.executable, c.Args)
	if err != nil {
		return err
	}

	if !s.noExec {
		s.dir, err = os.MkdirTemp("", "vault-ssh-")
		if err != nil {
			return cli.Usagef("Failed to create a temporary directory: %w", err)
		}
		defer os.RemoveAll(s.dir)

		s.hostOptions, err = s.hostKeyOptions(ctx, client, config, c.Args)
		if err != nil {
			return err
		}
	}
	return login(ctx, c, client, sshTarget{config["user"], config["hostname"], config["port"]})
}

// readSSHConfig runs ssh -G, and returns the options that apply to args, by their lower-case names. Only ssh can parse all of its
// arguments, and its configuration may map hosts and users to other names.
func readSSHConfig(ctx context.Context, executable string, args []string) (map[string]string, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, executable, append([]string{"-G"}, args...)...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		if cmd.ProcessState == nil {
			return nil, cli.Usagef("Cannot run ssh: %w. Install OpenSSH's client, or pass its path in -ssh-executable", err)
		}
		return nil, cli.Usagef("ssh rejected the arguments %q: %s", strings.Join(args, " "), strings.TrimSpace(stderr.String()))
	}

	config := map[string]string{}
	for line := range strings.Lines(stdout.String()) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		config[name] = value
	}
	if config["user"] == "" || config["hostname"] == "" {
		return nil, cli.Usagef("ssh -G did not report the user and host for %q: OpenSSH 6.8 or later is required", strings.Join(args, " "))
	}
	return config, nil
}

// loginWithOTP logs in with a one-time password. sshpass enters it if it is installed; otherwise the user types it.
func (s *sshLogin) loginWithOTP(ctx context.Context, c *cli.Call, client *api.Client, target sshTarget) error {
	addr, err := net.DefaultResolver.LookupIPAddr(ctx, target.host)
	if err != nil || len(addr) == 0 {
		return cli.Usagef("Cannot resolve %s, and a one-time password needs an IP address: %w", target.host, err)
	}
	ip := addr[0].IP
	for _, a := range addr { // prefer IPv4
		if a.IP.To4() != nil {
			ip = a.IP
			break
		}
	}

	path := s.mount + "/creds/" + s.role
	secret, err := client.Logical().WriteWithContext(ctx, path, map[string]any{"ip": ip.String(), "username": target.user})
	if err != nil {
		return cli.APIError("Error getting a one-time password from "+path, err)
	}
	if secret == nil {
		return cli.Responsef("%s returned no data: check that -mount-point is an SSH engine", path)
	}
	if s.noExec {
		return c.PrintSecret(secret)
	}

	password, _ := secret.Data["key"].(string)
	if password == "" {
		return cli.Responsef("%s returned no password: check that the role has key_type=otp", path)
	}

	options := append(s.hostOptions, "-o", "PreferredAuthentications=keyboard-interactive,password,publickey")
	if port := cli.StringField(secret, "port"); port != "" && target.port == "22" { // the role's port replaces only the default
		options = append(options, "-o", "Port="+port)
	}
	options = append(options, c.Args...)

	sshpass, err := exec.LookPath("sshpass")
	if err != nil {
		c.Println("One-time password: " + password + "\nEnter it when ssh asks. If you install sshpass, the password is entered for you.")
		return runSSH(ctx, c, nil, s.executable, options)
	}

	err = runSSH(ctx, c, []string{"SSHPASS=" + password}, sshpass, append([]string{"-e", s.executable}, options...))
	var exit *cli.Error
	if errors.As(err, &exit) && exit.Code == 6 && s.hostKeyChecking == "" {
		c.Warn("sshpass exits with code 6 if the host key is not known yet: " +
			"connect once with ssh, or add -strict-host-key-checking=accept-new.")
	}
	return err
}

// runSSH runs program attached to the terminal, and passes on its exit code.
func runSSH(ctx context.Context, c *cli.Call, environment []string, program string, args []string) error {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdin = c.Stdin
	cmd.Stdout = c.Stdout
	cmd.Stderr = c.Stderr
	cmd.Env = append(os.Environ(), environment...)
	cmd.Cancel = func() error { // a killed ssh would leave the terminal without echo
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			return cmd.Process.Kill()
		}
		return nil
	}

	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return cli.Silent(max(exit.ExitCode(), cli.ExitUsage)) // ExitCode is -1 if a signal killed the process
	}
	if err != nil {
		return cli.Usagef("Failed to run %s: %w", filepath.Base(program), err)
	}
	return nil
}
