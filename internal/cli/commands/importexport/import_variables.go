package importexport

import (
	"cmp"
	"crypto/tls"
	"errors"
	"net"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func oldServerVariable(name string) string { return strings.Replace(name, "VAULT_", "VAULT_FROM_", 1) }

// isExported reports whether the ordinary variables describe the old server, as when -context selects the new one.
func (o *oldServer) isExported(sys cli.IO) bool {
	saved := cli.SavedContext{Address: o.address}
	return cli.BaseURL(sys.Env(api.EnvVaultAddress)) != "" && sys.AddressOverride(saved) == ""
}

// dropOldServerVariables keeps the old server's variables from the new one, if VAULT_ADDR names the old and -address the new.
// The token and the namespace stay, because the old server has its own, and no flag passes a token. So does the CA, which is public.
func dropOldServerVariables(c *cli.Call, old *oldServer) error {
	o := c.Options
	namesAnotherServer := cli.ContextServer{Address: old.address}.DiffersFrom(cmp.Or(o.AgentAddress, o.Address))
	usesContext := o.Context != "" && o.Context != cli.NoContext // which drops all variables
	if !old.isExported(c.IO) || !namesAnotherServer || usesContext {
		return nil
	}

	kept := o.ServerOptions
	c.DropServerVariables()
	o.Namespace = kept.Namespace
	o.TLS.CACert = kept.TLS.CACert
	o.TLS.CACertBytes = kept.TLS.CACertBytes
	o.TLS.CAPath = kept.TLS.CAPath

	selection, err := c.SelectContext()
	if err != nil {
		return err
	}
	selection.IgnoresVariables = true
	selection.KeepsToken = true
	return nil
}

// warnOfSeparateVariables runs before the first request, because a server may well be reachable without its proxy.
func warnOfSeparateVariables(c *cli.Call, old *oldServer) {
	if old.isExported(c.IO) {
		warnOfDroppedVariables(c)
		return
	}

	own := cmp.Or(c.Env(oldServerVariable(api.EnvVaultProxyAddr)), c.Env(oldServerVariable(api.EnvHTTPProxy)))
	switch {
	case own != "":
	case c.Env(api.EnvVaultProxyAddr) != "":
		old.warnOfUnusedVariables(c.IO, api.EnvVaultProxyAddr)
	default:
		old.warnOfUnusedVariables(c.IO, api.EnvHTTPProxy)
	}
}

// warnOfDroppedVariables names the old server's variables that the new one does not use, except for the CA.
func warnOfDroppedVariables(c *cli.Call) {
	var dropped []string
	for _, name := range append(cli.ConnectionVariables(), api.EnvVaultMFA) {
		isCA := name == api.EnvVaultCACert || name == api.EnvVaultCACertBytes || name == api.EnvVaultCAPath
		if c.Env(name) != "" && !isCA {
			dropped = append(dropped, name)
		}
	}

	if len(dropped) > 0 && c.Options.Selection.IgnoresVariables {
		c.Warn("WARNING! VAULT_ADDR names the old server, so the new one does not use " + strings.Join(dropped, ", ") +
			". To change that, set VAULT_ADDR to the new server's address.")
	}
}

// variablesThatCouldFix returns the settings whose absence could explain a failure of the old server. The error's hint covers the CA.
func variablesThatCouldFix(err error) []string {
	if _, isUnverified := errors.AsType[*tls.CertificateVerificationError](err); isUnverified {
		return []string{api.EnvVaultTLSServerName}
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return nil
	}
	return []string{api.EnvVaultClientCert, api.EnvVaultClientKey, api.EnvVaultHeaders}
}

// warnOfUnusedVariables warns of each named variable that is set only for the new server.
func (o *oldServer) warnOfUnusedVariables(sys cli.IO, names ...string) {
	if o.isExported(sys) {
		return
	}

	for _, name := range names {
		if own := oldServerVariable(name); sys.Env(name) != "" && sys.Env(own) == "" {
			sys.Warn("WARNING! " + name + " does not apply to the old server. If that server needs it, set " + own + ".")
		}
	}
}
