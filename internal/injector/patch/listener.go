package patch

import (
	"encoding/json"
	"strconv"
	"strings"
)

// listener returns the configuration blocks for the sidecar's cache, metrics and quit endpoint. The pod's other containers use
// these features.
func listener(n *annotationSet, p *pod) object {
	cache := n.getBool("agent-cache-enable")
	quit := n.getBool("agent-enable-quit")

	blocks := object{}
	l := object{"type": "tcp", "address": "127.0.0.1:" + n.get("agent-cache-listener-port"), "tls_disable": true}
	if settings := telemetry(n); len(settings) > 0 {
		blocks["telemetry"] = settings
		l["role"] = "metrics_only"
	}

	useToken := useAutoAuthToken(n, p, cache)
	if cache || quit {
		blocks["cache"] = object{}
		l["role"] = "default"
		if useToken != "" {
			blocks["api_proxy"] = object{"use_auto_auth_token": useToken}
		}
	} else if useToken != "" && useToken != "false" {
		n.fail("agent-cache-use-auto-auth-token", "requires %sagent-cache-enable", Prefix)
	}
	if quit {
		l["agent_api"] = object{"enable_quit": true}
	}

	if len(blocks) > 0 {
		blocks["listener"] = []object{l}
	} else {
		n.warn("agent-cache-listener-port", "has no effect without agent-cache-enable")
	}
	return blocks
}

// useAutoAuthToken returns the value of use_auto_auth_token, or "" to leave it unset. When that setting is enabled, any client of
// the listener can use the agent's token. With hostNetwork, every process on the node can reach the listener, so the pod must
// enable the setting explicitly.
func useAutoAuthToken(n *annotationSet, p *pod, cache bool) string {
	const annotation = "agent-cache-use-auto-auth-token"
	if value := n.get(annotation); value != "" || !cache {
		return value
	}

	if p.Spec.HostNetwork {
		n.warn("agent-cache-enable", "starts the listener, but the agent will not add its token to forwarded requests. "+
			"The pod uses hostNetwork, so adding the token would let every process on the node use it. "+
			"Set %s to true or false", annotation)
		return ""
	}
	if len(n.getList("agent-inject-containers")) > 0 {
		n.warn("agent-cache-enable", "lets all containers use the agent's token, "+
			"including containers that agent-inject-containers does not list. "+
			"Set %s to false to prevent this, or to true to silence this warning", annotation)
	}
	return "true"
}

// telemetry returns the telemetry block. As in Vault's injector, the value of a telemetry annotation may be a JSON list or a JSON
// string.
func telemetry(n *annotationSet) object {
	settings := object{}
	for name, text := range n.withPrefix("agent-telemetry") {
		settings[strings.ReplaceAll(name, "-", "_")] = parseTelemetryValue(text)
	}
	return settings
}

func parseTelemetryValue(text string) any {
	if strings.HasPrefix(text, "[") {
		list := []string{}
		if err := json.Unmarshal([]byte(text), &list); err == nil {
			return list
		}
	}
	if unquoted, err := strconv.Unquote(text); err == nil {
		return unquoted
	}
	return text
}
