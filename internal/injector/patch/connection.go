package patch

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// setting maps an annotation to the corresponding environment variable and configuration key. Each setting configures either the
// agent's connection to the server or the agent process itself.
type setting struct{ annotation, variable, block, key string }

func settings() []setting {
	return []setting{
		{"service", "VAULT_ADDR", "vault", "address"},
		{"namespace", "VAULT_NAMESPACE", "vault", "namespace"},
		{"ca-cert", "VAULT_CACERT", "vault", "ca_cert"},
		{"ca-key", "VAULT_CAPATH", "vault", "ca_path"},
		{"client-cert", "VAULT_CLIENT_CERT", "vault", "client_cert"},
		{"client-key", "VAULT_CLIENT_KEY", "vault", "client_key"},
		{"tls-server-name", "VAULT_TLS_SERVER_NAME", "vault", "tls_server_name"},
		{"tls-skip-verify", "VAULT_SKIP_VERIFY", "vault", "tls_skip_verify"},
		{"log-level", "VAULT_LOG_LEVEL", "", "log_level"},
		{"log-format", "VAULT_LOG_FORMAT", "", "log_format"},
		{"agent-disable-idle-connections", "VAULT_AGENT_DISABLE_IDLE_CONNECTIONS", "", "disable_idle_connections"},
		{"agent-disable-keep-alives", "VAULT_AGENT_DISABLE_KEEP_ALIVES", "", "disable_keep_alives"},
		{"proxy-address", "VAULT_PROXY_ADDR", "", ""},
		{"go-max-procs", "GOMAXPROCS", "", ""},
	}
}

// connection returns the connection settings both as configuration blocks and as environment variables. The variables also let
// commands in the agent's container reach the server. If the pod sets agent-configmap, connection uses only the pod's own
// annotations and ignores the injector's defaults.
func (d *builder) connection() (config object, variables []object) {
	n := d.annotations
	vault := object{}
	config = object{"vault": vault}
	set := func(variable, value string) {
		variables = append(variables, object{"name": variable, "value": escapeVariables(value)})
	}

	hasConfigMap := n.get("agent-configmap") != ""
	for _, s := range settings() {
		value := n.get(s.annotation)
		if value == "" {
			continue
		}
		isOverridden := s.annotation == "ca-key" && n.get("ca-cert") != ""
		isIgnoredDefault := hasConfigMap && n.explicit[s.annotation] == ""
		if isOverridden || isIgnoredDefault {
			continue
		}

		set(s.variable, value)
		switch {
		case s.block != "":
			vault[s.key] = value
		case s.key != "":
			config[s.key] = value
		}
	}

	if n.get("client-max-retries") != "" {
		// VAULT_MAX_RETRIES cannot turn retries off: 0 selects the agent's default number of retries, and the client library rejects -1.
		if retries := parseAnnotation(n, "client-max-retries", strconv.Atoi, "a number"); retries > 0 {
			set("VAULT_MAX_RETRIES", strconv.Itoa(retries))
		} else {
			vault["retry"] = object{"num_retries": -1}
		}
	}
	if n.get("client-timeout") != "" {
		timeout := parseAnnotation(n, "client-timeout", parseTimeout, "a duration such as 60s")
		set("VAULT_CLIENT_TIMEOUT", timeout.String())
	}
	parseAnnotation(n, "go-max-procs", strconv.Atoi, "a number") // only validates it

	if n.get("ca-cert") != "" {
		n.warn("ca-key", "has no effect: ca-cert takes precedence")
	}
	hasOwnCA := n.get("ca-cert") != "" || n.get("ca-key") != ""
	if len(d.cluster.CA) > 0 && !hasOwnCA {
		set("VAULT_CACERT_BYTES", string(d.cluster.CA))
	}

	for _, v := range []struct{ name, field string }{
		{"NAMESPACE", "metadata.namespace"},
		{"HOST_IP", "status.hostIP"},
		{"POD_IP", "status.podIP"},
	} {
		variables = append(variables, object{"name": v.name, "valueFrom": object{"fieldRef": object{"fieldPath": v.field}}})
	}
	return config, variables
}

// parseTimeout parses a positive duration. A plain number means seconds.
func parseTimeout(text string) (time.Duration, error) {
	if strings.Trim(text, "0123456789") == "" {
		text += "s"
	}

	timeout, err := time.ParseDuration(text)
	if err != nil {
		return timeout, err
	}
	if timeout <= 0 {
		return timeout, fmt.Errorf("%s is not a positive duration", text)
	}
	return timeout, nil
}
