package diagnose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// DryRunTakeover implements "operator import -in-place -dry-run -config". The checks of this package cover what a running Vault keeps
// a second server from trying: its directory, its ports and its PID file. [server.DryRunImport] does the rest.
func DryRunTakeover(ctx context.Context, configPaths []string, snapshot io.Reader, warnings io.Writer,
	readKeys func(recovery bool, threshold int) ([]string, error)) (*mountimport.Report, error) {
	opts := server.Options{ConfigPaths: configPaths}
	config, configWarnings, err := opts.Config()
	for _, w := range configWarnings {
		fmt.Fprintln(warnings, "Warning: "+w)
	}
	if err != nil {
		return nil, err
	}

	storage := append(checkStorage(ctx, config), checkVaultDirectory(config.Storage.Path)...)
	logs := checkLogs(ctx, config)
	listeners := warnOfCertificateDates(warnings, checkListeners(ctx, config))
	machine := section("This machine", section("Storage", storage...), section("Logs", logs...), section("Listeners", listeners...))
	if machine.Status == statusFail {
		var text strings.Builder
		machine.onlyFailures().printTree(&text, "")
		return nil, errors.New("these checks failed:\n" + strings.TrimSpace(text.String()))
	}

	logger := hclog.New(&hclog.LoggerOptions{Level: hclog.Error, Output: warnings})
	return server.DryRunImport(ctx, config, opts, snapshot, logger, readKeys)
}

// warnOfCertificateDates turns the failures of checkChain into warnings, because a server starts with an expired certificate.
func warnOfCertificateDates(warnings io.Writer, listeners []result) []result {
	for i, l := range listeners {
		var remaining []result
		for _, r := range l.Children {
			if r.Status == statusFail && strings.HasPrefix(r.Name, "Certificate ") {
				fmt.Fprintln(warnings, "Warning: "+r.Message)
			} else {
				remaining = append(remaining, r)
			}
		}
		listeners[i] = section(l.Name, remaining...)
	}
	return listeners
}

// checkVaultDirectory checks that the current user could take over dir. It opens none of Vault's files.
func checkVaultDirectory(dir string) []result {
	const name = "Vault's data"
	kind := vaultstorage.Detect(dir)
	if dir == "" || kind == "" {
		return []result{failure(name, "the storage directory %q has none", dir).
			advise("Run the command on a Vault node, with that node's configuration.")}
	}

	ours := member.Files{Dir: volumeimport.DataDir(dir)}
	if _, err := os.Stat(ours.IdentityPath()); err == nil {
		return []result{failure(name, "%s has the data of an earlier takeover", ours.Dir).
			advise("Follow docs/guides/coming-from-vault.md#try-again.")}
	}

	// Root would pass every permission check, and could create an audit file that Vault cannot open.
	dataFiles := map[vaultstorage.Kind]string{vaultstorage.Raft: "vault.db", vaultstorage.File: "core"}
	info, err := os.Stat(filepath.Join(dir, dataFiles[kind]))
	if err != nil {
		return []result{failure(name, "%v", err).advise("Run the command as Vault's user.")}
	}
	if owner := info.Sys().(*syscall.Stat_t).Uid; os.Geteuid() == 0 && owner != 0 {
		return []result{failure(name, "it belongs to user %d, but this command runs as root", owner).
			advise("Run the command as Vault's user.")}
	}
	return nil
}

// onlyFailures returns r without the checks that did not fail.
func (r result) onlyFailures() result {
	all := r.Children
	r.Children = nil
	for _, c := range all {
		if c.Status == statusFail {
			r.Children = append(r.Children, c.onlyFailures())
		}
	}
	return r
}
