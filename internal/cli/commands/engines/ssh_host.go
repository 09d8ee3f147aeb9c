package engines

import (
	"context"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// hostKeyOptions returns the ssh options that control which host keys are accepted. They must precede the user's arguments,
// because ssh uses the first value of each option. config is the result of readSSHConfig for args.
func (s *sshLogin) hostKeyOptions(
	ctx context.Context, client *api.Client, config map[string]string, args []string,
) (options []string, err error) {
	set := func(values ...string) {
		for _, value := range values {
			options = append(options, "-o", value)
		}
	}

	if s.hostMount == "" {
		if s.hostKeyChecking != "" {
			set("StrictHostKeyChecking=" + s.hostKeyChecking)
		}
		if s.knownHosts != "" {
			set("UserKnownHostsFile=" + s.knownHosts)
		}
		return options, nil
	}

	revoked := revokedHostKeys(config["globalknownhostsfile"]) + revokedHostKeys(config["userknownhostsfile"])
	if s.knownHosts != "" {
		withFlag, err := readSSHConfig(ctx, s.executable, append([]string{"-o", "UserKnownHostsFile=" + s.knownHosts}, args...))
		if err != nil {
			return nil, err
		}
		revoked += revokedHostKeys(withFlag["userknownhostsfile"])
	}

	knownHosts := filepath.Join(s.dir, "known_hosts")
	if err := s.writeKnownHosts(ctx, client, knownHosts, revoked); err != nil {
		return nil, err
	}

	// Disable every other way for ssh to accept a host. A shared connection (ControlPath) skips the check altogether.
	set("StrictHostKeyChecking=yes", "UserKnownHostsFile="+quoteSSHPath(knownHosts), "GlobalKnownHostsFile="+os.DevNull,
		"VerifyHostKeyDNS=no", "NoHostAuthenticationForLocalhost=no", "ControlPath=none")
	// Not every ssh supports these two options, and ssh rejects an unknown option.
	if config["knownhostscommand"] != "" {
		set("KnownHostsCommand=none")
	}
	if config["gssapikeyexchange"] != "" {
		set("GSSAPIKeyExchange=no")
	}

	config, err = readSSHConfig(ctx, s.executable, slices.Concat(options, args))
	if err != nil {
		return nil, err
	}
	if path := config["controlpath"]; path != "" && path != "none" { // -S overrides -o
		return nil, cli.Usagef("-host-key-mount-point cannot verify the host of a shared connection: remove ssh's -S option")
	}
	return options, nil
}

// revokedHostKeys returns the @revoked lines of the known_hosts files in paths, a list from ssh -G. That list does not quote spaces in
// a path, so every sequence of its words is tried.
func revokedHostKeys(paths string) string {
	var revoked strings.Builder
	words := strings.Split(paths, " ")
	for first := range words {
		for last := first; last < len(words); last++ {
			path := expandSSHTilde(strings.Join(words[first:last+1], " "))
			content, _ := os.ReadFile(path) // ssh also skips a file that it cannot read
			for line := range strings.Lines(string(content)) {
				line = strings.TrimSpace(line)
				if strings.HasPrefix(line, "@revoked") {
					revoked.WriteString(line + "\n")
				}
			}
		}
	}
	return revoked.String()
}

// expandSSHTilde expands a leading ~ or ~USER. Like ssh, it uses the user database instead of $HOME.
func expandSSHTilde(path string) string {
	rest, ok := strings.CutPrefix(path, "~")
	if !ok {
		return path
	}

	name, rest, _ := strings.Cut(rest, "/")
	owner, err := user.Current()
	if name != "" {
		owner, err = user.Lookup(name)
	}
	if err != nil {
		return path
	}
	return owner.HomeDir + "/" + rest
}

// writeKnownHosts writes a known_hosts file that trusts only the CA at -host-key-mount-point. It appends the @revoked lines.
func (s *sshLogin) writeKnownHosts(ctx context.Context, client *api.Client, path, revoked string) error {
	var hosts cli.List
	err := hosts.Set(s.hostNames)
	if err != nil || strings.ContainsAny(hosts.String(), " \t\r\n") {
		return cli.Usagef("-host-key-hostnames must be names separated by commas, not %q", s.hostNames)
	}

	resp, err := client.Logical().ReadRawWithContext(ctx, s.hostMount+"/public_key")
	if err != nil {
		return cli.APIError("Error reading "+s.hostMount+"/public_key", err)
	}
	defer resp.Body.Close()
	caKey, err := io.ReadAll(io.LimitReader(resp.Body, 1<<16))
	if err != nil {
		return cli.APIError("Error reading "+s.hostMount+"/public_key", err)
	}

	line := "@cert-authority " + hosts.String() + " " + strings.TrimSpace(string(caKey)) + "\n"
	if err := os.WriteFile(path, []byte(line+revoked), 0o600); err != nil {
		return cli.Usagef("Failed to write the known_hosts file: %w", err)
	}
	return nil
}
