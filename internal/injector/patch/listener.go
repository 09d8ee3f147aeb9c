package patch

import (
	"encoding/json"
	"strconv"
	"strings"
)

// listener returns the blocks for what the sidecar offers to the other containers: its cache, metrics and quit endpoint.
func listener(n *annotationSet, p *pod) object {
	cache, quit := n.getBool("agent-cache-enable"), n.getBool("agent-enable-quit")
	blocks := object{}
	l := object{"type": "tcp", "address": "127.0.0.1:" + n.get("agent-cache-listener-port"), "tls_disable": true}
	if settings := telemetry(n); len(settings) > 0 {
		blocks["telemetry"], l["role"] = settings, "metrics_only"
	}
	useToken := useAutoAuthToken(n, p, cache)
	if cache || quit {
		blocks["cache"], l["role"] = object{}, "default"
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

// useAutoAuthToken returns the value of use_auto_auth_token, or "" to leave it unset. When that setting is enabled, any
// client of the listener acts with the pod's role. With hostNetwork that includes every process on the node, so such a pod
// must opt in.
func useAutoAuthToken(n *annotationSet, p *pod, cache bool) string {
	const annotation = "agent-cache-use-auto-auth-token"
	if value := n.get(annotation); value != "" || !cache {
		return value
	}
	if p.Spec.HostNetwork {
		n.warn("agent-cache-enable", "does not make the agent add its token to forwarded requests: with hostNetwork, every process on the node could use that token. Set %s to true or false", annotation)
		return ""
	}
	if len(n.getList("agent-inject-containers")) > 0 {
		n.warn("agent-cache-enable", "lets all containers use the agent's token, not only those in agent-inject-containers. Set %s to true or false", annotation)
	}
	return "true"
}

// telemetry returns the telemetry block. An annotation may hold a JSON list or string, as for Vault's injector.
func telemetry(n *annotationSet) object {
	settings := object{}
	for name, text := range n.withPrefix("agent-telemetry") {
		var value any = text
		if list := []string{}; strings.HasPrefix(text, "[") && json.Unmarshal([]byte(text), &list) == nil {
			value = list
		} else if unquoted, err := strconv.Unquote(text); err == nil {
			value = unquoted
		}
		settings[strings.ReplaceAll(name, "-", "_")] = value
	}
	return settings
}
