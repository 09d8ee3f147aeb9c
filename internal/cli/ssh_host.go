package cli

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"
)

// hostKeyOptions returns the ssh options that control which host keys are accepted. They must precede the user's arguments,
// because ssh uses the first value of each option. config is the result of readSSHConfig for args.
func (s *sshLogin) hostKeyOptions(ctx context.Context, client *api.Client, config map[string]string, args []string) (options []string, err error) {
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
	knownHosts := filepath.Join(s.dir, "known_hosts")
	if err := s.writeKnownHosts(ctx, client, knownHosts); err != nil {
		return nil, err
	}
	// Turn off every other way in which ssh accepts a host. A shared connection (ControlPath) skips the check altogether.
	set("StrictHostKeyChecking=yes", "UserKnownHostsFile="+quoteSSHPath(knownHosts), "GlobalKnownHostsFile="+os.DevNull,
		"VerifyHostKeyDNS=no", "NoHostAuthenticationForLocalhost=no", "ControlPath=none")
	// Not every ssh knows these two options, and ssh rejects an unknown option.
	if config["knownhostscommand"] != "" {
		set("KnownHostsCommand=none")
	}
	if config["gssapikeyexchange"] != "" {
		set("GSSAPIKeyExchange=no")
	}
	if config, err = readSSHConfig(ctx, s.executable, slices.Concat(options, args)); err != nil {
		return nil, err
	}
	if path := config["controlpath"]; path != "" && path != "none" { // -S overrides -o
		return nil, usagef("-host-key-mount-point cannot verify the host of a shared connection: remove ssh's -S option")
	}
	return options, nil
}

// writeKnownHosts writes a known_hosts file with one entry: the CA of the engine at -host-key-mount-point.
func (s *sshLogin) writeKnownHosts(ctx context.Context, client *api.Client, path string) error {
	var hosts list
	if err := hosts.Set(s.hostNames); err != nil || strings.ContainsAny(hosts.String(), " \t\r\n") {
		return usagef("-host-key-hostnames must be names separated by commas, not %q", s.hostNames)
	}
	resp, err := client.Logical().ReadRawWithContext(ctx, s.hostMount+"/public_key")
	if err != nil {
		return apiError("Error reading "+s.hostMount+"/public_key", err)
	}
	defer resp.Body.Close()
	caKey, err := io.ReadAll(io.LimitReader(resp.Body, 1<<16))
	if err != nil {
		return apiError("Error reading "+s.hostMount+"/public_key", err)
	}
	line := "@cert-authority " + hosts.String() + " " + strings.TrimSpace(string(caKey)) + "\n"
	if err := os.WriteFile(path, []byte(line), 0o600); err != nil {
		return usagef("Failed to write the known_hosts file: %w", err)
	}
	return nil
}
