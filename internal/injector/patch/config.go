package patch

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/config"
)

const (
	home      = "/home/vault"          // the agent's home directory, which is an in-memory volume
	tokenFile = home + "/.vault-token" // where the CLI in the agent's container finds the token
)

// configs returns the agent configurations for the init container and the sidecar. The init container exits once all files are
// written.
func (d *builder) configs() (initConfig, sidecarConfig object) {
	n := d.annotations
	d.addSecretDir("secret-volume-path") // mount this directory even if nothing is written to it

	render := object{"revoke_on_exit": false} // any revocation is done by revokeScript, not by the agent
	for key, annotation := range map[string]string{
		"exit_on_retry_failure":         "template-config-exit-on-retry-failure",
		"static_secret_render_interval": "template-static-secret-render-interval",
		"max_connections_per_host":      "template-max-connections-per-host",
		"lease_renewal_threshold":       "template-lease-renewal-threshold",
	} {
		if value := n.get(annotation); value != "" {
			render[key] = value
		}
	}

	auth := object{"method": d.method()}
	sidecarConfig = object{
		"auto_auth":       auth,
		"template_config": render,
		"template":        d.templates(),
		"pid_file":        home + "/.pid",
		// The startup probe prints the last warning or error from this log file.
		"log_file":             home + "/agent.log",
		"log_rotate_bytes":     1 << 20,
		"log_rotate_max_files": -1,
	}

	tokenFiles := []string{tokenFile}
	if n.getBool("agent-inject-token") {
		tokenFiles = append(tokenFiles, d.addSecretDir("secret-volume-path")+"/token")
	}
	var sinks []object
	for _, file := range tokenFiles {
		sinks = append(sinks, object{"type": "file", "config": object{"path": file}})
	}
	auth["sink"] = sinks
	// The agent opens its listener before it logs in. The listener is therefore ready by the time the token file exists.
	d.files = append(d.files, tokenFiles...)

	initConfig = maps.Clone(sidecarConfig)
	initConfig["exit_after_auth"] = true
	maps.Copy(sidecarConfig, listener(n, d.pod))
	if cache := d.cache(); cache != nil {
		initConfig["cache"], sidecarConfig["cache"] = cache, cache
	}
	return initConfig, sidecarConfig
}

// cache returns the block for the persistent cache, or nil if that cache is off. With this cache, the sidecar takes over the init
// container's token and leases. The token and leases also survive a restart of the sidecar.
func (d *builder) cache() object {
	const annotation = "agent-cache-exit-on-err"
	n := d.annotations
	exitOnErr := n.getBool(annotation)

	var reason string
	switch {
	case revokesOnShutdown(n):
		reason = "agent-revoke-on-shutdown turns the persistent cache off"
	case n.get("auth-type") != "kubernetes" && !n.getBool("agent-cache-enable"):
		reason = "the persistent cache is off, because auth-type is not kubernetes and agent-cache-enable is not true"
	case d.tokenPath == "":
		reason = "the pod has no service account token, which is needed to encrypt the persistent cache"
	default:
		return object{"persist": object{
			"type":                       "kubernetes",
			"path":                       home + "/cache",
			"service_account_token_file": d.tokenPath,
			"keep_after_import":          true,
			"exit_on_err":                exitOnErr,
		}}
	}

	if exitOnErr {
		n.warn(annotation, "has no effect: %s", reason)
	}
	return nil
}

func (d *builder) method() object {
	n := d.annotations
	kind, mount := n.get("auth-type"), n.get("auth-path")
	if n.explicit["auth-path"] == "" && kind != n.defaults["auth-type"] {
		mount = "auth/" + kind // the default auth-path applies only to the default auth-type
	}

	settings := object{}
	switch kind { // Secret volumes are read-only, so the agent cannot delete credential files
	case "approle":
		settings["remove_secret_id_file_after_reading"] = "false"
	case "jwt":
		settings["remove_jwt_after_reading"] = "false"
	case "ldap", "userpass":
		settings["remove_password_after_reading"] = "false"
	case "kubernetes":
		settings["token_path"] = d.tokenPath
	}

	role := n.get("role")
	roleKey := map[string]string{"kubernetes": "role", "jwt": "role", "cert": "name"}[kind]
	if role != "" && roleKey != "" {
		settings[roleKey] = role
	}
	for name, value := range n.withPrefix("auth-config") {
		settings[strings.ReplaceAll(name, "-", "_")] = value
	}

	if roleKey == "" {
		n.warn("role", "has no effect: the auth method %s takes no role", kind)
	} else if settings[roleKey] != role {
		n.warn("role", "has no effect: auth-config-%s takes precedence", roleKey)
	}
	needsRole := kind == "kubernetes" || kind == "jwt"
	if needsRole && settings[roleKey] == nil {
		n.fail("role", "the annotation is missing: set it to the name of the role that the agent uses to log in at %s", mount)
	}

	method := object{"type": kind, "mount_path": mount, "config": settings}
	for key, annotation := range map[string]string{
		"min_backoff": "auth-min-backoff",
		"max_backoff": "auth-max-backoff",
		"exit_on_err": "agent-auto-auth-exit-on-err",
	} {
		if value := n.get(annotation); value != "" {
			method[key] = value
		}
	}
	return method
}

// encode returns c as JSON. It also merges connection into a copy of c and validates the result. An invalid configuration thus fails
// during pod admission, before the agent starts.
func (d *builder) encode(c, connection object) string {
	text, err := json.Marshal(c)
	if err != nil {
		d.failConfig(err)
		return ""
	}

	if len(d.annotations.errs) == 0 {
		if err := checkConfig(c, connection); err != nil {
			d.failConfig(err)
		}
	}
	return string(text)
}

func checkConfig(c, connection object) error {
	merged := maps.Clone(c)
	maps.Copy(merged, connection)
	delete(merged, "log_file")

	text, err := json.Marshal(merged)
	if err != nil {
		return err
	}
	return config.Check("annotations", text)
}

func (d *builder) failConfig(err error) {
	reason := positionPattern.ReplaceAllString(err.Error(), "")
	d.annotations.errs = append(d.annotations.errs, fmt.Errorf("the annotations produce an invalid agent configuration: %s", reason))
}

// positionPattern matches line and column numbers in errors. They refer to the generated configuration, so they mean nothing to
// the user.
var positionPattern = regexp.MustCompile(`( found in configuration)?( at )?annotations:\d+:\d+(: )?`)
