package cli

import (
	"cmp"
	"crypto/tls"
	"errors"
	"net"
	"strings"

	"github.com/hashicorp/vault/api"
)

func oldServerVariable(name string) string { return strings.Replace(name, "VAULT_", "VAULT_FROM_", 1) }

// isExported reports whether the ordinary variables describe the old server, as when -context selects the new one.
func (o *oldServer) isExported(sys IO) bool {
	saved := savedContext{contextServer: contextServer{Address: o.address}}
	return baseURL(sys.env(api.EnvVaultAddress)) != "" && sys.addressOverride(saved) == ""
}

// dropOldServerVariables keeps the old server's variables from the new one, if VAULT_ADDR names the old and -address the new.
// The token and the namespace stay, because the old server has its own, and no flag passes a token. So does the CA, which is public.
func dropOldServerVariables(c *call, old *oldServer) error {
	o := c.options
	namesAnotherServer := contextServer{Address: old.address}.differsFrom(cmp.Or(o.agentAddress, o.address))
	usesContext := o.context != "" && o.context != noContext // which drops all variables
	if !old.isExported(c.IO) || !namesAnotherServer || usesContext {
		return nil
	}

	kept := o.serverOptions
	c.dropServerVariables()
	o.namespace = kept.namespace
	o.tls.CACert = kept.tls.CACert
	o.tls.CACertBytes = kept.tls.CACertBytes
	o.tls.CAPath = kept.tls.CAPath

	selection, err := c.selectContext()
	if err != nil {
		return err
	}
	selection.ignoresVariables = true
	selection.keepsToken = true
	return nil
}

// warnOfSeparateVariables runs before the first request, because a server may well be reachable without its proxy.
func warnOfSeparateVariables(c *call, old *oldServer) {
	if old.isExported(c.IO) {
		warnOfDroppedVariables(c)
		return
	}

	own := cmp.Or(c.env(oldServerVariable(api.EnvVaultProxyAddr)), c.env(oldServerVariable(api.EnvHTTPProxy)))
	switch {
	case own != "":
	case c.env(api.EnvVaultProxyAddr) != "":
		old.warnOfUnusedVariables(c.IO, api.EnvVaultProxyAddr)
	default:
		old.warnOfUnusedVariables(c.IO, api.EnvHTTPProxy)
	}
}

// warnOfDroppedVariables names the old server's variables that the new one does not use, except for the CA.
func warnOfDroppedVariables(c *call) {
	var dropped []string
	for _, name := range append(connectionVariables(), api.EnvVaultMFA) {
		isCA := name == api.EnvVaultCACert || name == api.EnvVaultCACertBytes || name == api.EnvVaultCAPath
		if c.env(name) != "" && !isCA {
			dropped = append(dropped, name)
		}
	}

	if len(dropped) > 0 && c.options.selection.ignoresVariables {
		c.complain(ansiYellow, "WARNING! VAULT_ADDR names the old server, so the new one does not use "+strings.Join(dropped, ", ")+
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
func (o *oldServer) warnOfUnusedVariables(sys IO, names ...string) {
	if o.isExported(sys) {
		return
	}

	for _, name := range names {
		if own := oldServerVariable(name); sys.env(name) != "" && sys.env(own) == "" {
			sys.complain(ansiYellow, "WARNING! "+name+" does not apply to the old server. If that server needs it, set "+own+".")
		}
	}
}
