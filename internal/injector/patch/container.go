package patch

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
)

// Scripts for the agent's containers. User input is passed in variables and arguments, never as part of a script.
const (
	writeConfig = `printf %s "$VAULT_CONFIG" | base64 -d > ` + home + `/config.json`
	agentLine   = `vault agent -config=` + home + `/config.json`
	startScript = writeConfig + ` && exec ` + agentLine
	// readyScript is the startup probe. If it fails, Kubernetes shows its output in an Event on the pod. The script prints the last
	// warning or error from the agent's log, even if that log entry spans several lines.
	readyScript = `for file; do
  test -e "$file" && continue
  echo "$file does not exist yet."
  awk '/\[(WARN|ERROR)\]|"@level":"(warn|error)"/ { said = "Agent log:"; on = 1 }
    /\[(TRACE|DEBUG|INFO)\]|"@level":"(trace|debug|info)"/ { on = 0 }
    on { sub(/^ +[|]?/, ""); said = said " " $0 }
    END { print substr(said, 1, 600) }' ` + home + `/agent.log 2> /dev/null
  exit 1
done`
)

// revokeScript returns a script that runs the agent and then revokes the agent's token. The agent itself does not revoke a token
// that it has written to a sink. A preStop hook would revoke the token too early, because the hook runs while the application is
// still shutting down. If the agent fails and the application shares the agent's token, the script does not revoke the token.
func revokeScript(tokenIsShared bool) string {
	script := writeConfig + `
rm -f ` + tokenFile + ` # so that this script does not revoke the init container's token
` + agentLine + ` &
trap "stopped=true; kill $! || true" TERM
code=0
wait $! || code=$?
if test "$stopped"; then code=0; until wait; do :; done; fi
`
	if tokenIsShared {
		script += "test $code = 0 || exit $code\n"
	}

	// A failed revocation must not fail a Job, nor hold up the pod's deletion.
	return script + "test ! -s " + tokenFile +
		" || VAULT_TOKEN=`cat " + tokenFile + "` VAULT_CLIENT_TIMEOUT=5s vault token revoke -self || true\nexit $code"
}

// commands returns the command, arguments and environment of the init container and the sidecar. The startup script goes in the
// args field, because JSON patches written for Vault's injector expect it there.
func (d *builder) commands() (initContainer, sidecar object) {
	connection, variables := d.connection()
	shellContainer := func(script, config string) object {
		variable := object{"name": "VAULT_CONFIG", "value": base64.StdEncoding.EncodeToString([]byte(config))}
		position := 0 // users' JSON patches refer to environment variables by index, so the order must not change
		if d.annotations.get("agent-configmap") != "" {
			position = len(variables)
		}
		return object{
			"command": []string{"/bin/sh", "-ec"},
			"args":    []string{script},
			"env":     slices.Insert(slices.Clone(variables), position, variable),
		}
	}

	server := object{} // connection settings that cannot be passed in an environment variable
	if retry := connection["vault"].(object)["retry"]; retry != nil {
		server["retry"] = retry
	}

	if d.annotations.get("agent-configmap") == "" {
		initConfig, sidecarConfig := d.configs()
		if len(server) > 0 {
			initConfig["vault"], sidecarConfig["vault"] = server, server
		}

		script := startScript
		if revokesOnShutdown(d.annotations) {
			script = revokeScript(d.annotations.getBool("agent-inject-token"))
		}
		return shellContainer(startScript, d.encode(initConfig, connection)), shellContainer(script, d.encode(sidecarConfig, connection))
	}

	d.warnOfConfigMapConflicts()
	// The agent reads the ConfigMap's file after these defaults, so a server address in the ConfigMap takes precedence.
	server["address"] = cmp.Or(d.annotations.get("service"), d.annotations.defaults["service"])
	defaults, _ := json.Marshal(object{"vault": server}) // cannot fail for strings and numbers
	const withConfigMap = startScript + " -config=/vault/configs/"
	return shellContainer(withConfigMap+"config-init.hcl", string(defaults)), shellContainer(withConfigMap+"config.hcl", string(defaults))
}

// warnOfConfigMapConflicts warns about annotations that the ConfigMap overrides. It rejects secret and template annotations.
func (d *builder) warnOfConfigMapConflicts() {
	n := d.annotations

	// Build the configurations only to learn which annotations they read. Then undo the other effects.
	readBefore := maps.Clone(n.read)
	errs, warnings := n.errs, n.warnings
	files := d.files
	d.configs()
	n.errs, n.warnings = errs, warnings
	d.files = files
	d.secretDirs = nil
	d.addSecretDir("secret-volume-path")

	for name := range n.explicit {
		isOverridden := n.read[name] && !readBefore[name] && name != "secret-volume-path"
		if !isOverridden {
			continue
		}

		if strings.HasPrefix(name, "agent-inject-secret-") || strings.HasPrefix(name, "agent-inject-template-") {
			n.fail(name, "conflicts with %sagent-configmap, which requires the templates to come from the ConfigMap: "+
				"remove one of the two annotations", Prefix)
		} else {
			n.warn(name, "has no effect: the ConfigMap named in %sagent-configmap takes precedence", Prefix)
		}
	}
}

// container adds the fields that both agent containers share to c. It then applies the JSON patch in patchAnnotation.
func (d *builder) container(name string, c object, patchAnnotation string) any {
	n := d.annotations
	c["name"] = name
	c["image"] = n.get("agent-image")
	c["volumeMounts"] = d.mounts
	checkImage(n, d.cluster, "agent-image", n.get("agent-image"))
	c["resources"] = object{"requests": d.resourceList("requests"), "limits": d.resourceList("limits")}
	c["terminationMessagePolicy"] = "FallbackToLogsOnError"
	if context := d.securityContext(); context != nil {
		c["securityContext"] = context
	}

	text := n.get(patchAnnotation)
	if text == "" {
		return c
	}
	encoded, err := patchContainer(c, text)
	if err != nil {
		n.fail(patchAnnotation, "%w", err)
		return c
	}

	var patched struct{ Image string }
	if err := json.Unmarshal(encoded, &patched); err == nil && patched.Image != c["image"] {
		checkImage(n, d.cluster, patchAnnotation, patched.Image)
	}
	return json.RawMessage(encoded)
}

// resourceList returns the agent's resource limits or requests. If a resource's annotation is empty, the result omits that resource.
func (d *builder) resourceList(kind string) object {
	all := object{}
	for short, name := range map[string]string{"cpu": "cpu", "mem": "memory", "ephemeral": "ephemeral-storage"} {
		annotation := "agent-" + kind + "-" + short
		text := d.annotations.get(annotation)
		if text == "" {
			continue
		}

		if _, err := resource.ParseQuantity(text); err != nil {
			d.annotations.fail(annotation, "%q is not a quantity such as 500m or 128Mi", text)
		}
		all[name] = text
	}
	return all
}

// securityContext returns a context that meets the restricted Pod Security Standard. It returns nil if the agent should have no
// security context, so that the cluster's defaults apply.
func (d *builder) securityContext() object {
	n := d.annotations
	parseID := func(text string) (int64, error) { return strconv.ParseInt(text, 10, 64) }
	user := parseAnnotation(n, "agent-run-as-user", parseID, "a numeric user ID")
	group := parseAnnotation(n, "agent-run-as-group", parseID, "a numeric group ID")
	sameUser := n.getBool("agent-run-as-same-user")

	// If the pod sets the agent's user or group, the agent needs a security context, whatever the injector's default is. Only the
	// pod's own agent-set-security-context annotation can then disable the security context.
	podSetsID := n.explicit["agent-run-as-user"] != "" || n.explicit["agent-run-as-group"] != ""
	podSetsSameUser := sameUser && n.explicit["agent-run-as-same-user"] != ""
	podChoosesUser := podSetsID || podSetsSameUser
	isImplied := podChoosesUser && n.explicit["agent-set-security-context"] == ""
	if !n.getBool("agent-set-security-context") && !isImplied {
		for _, name := range []string{"agent-run-as-user", "agent-run-as-group", "agent-run-as-same-user"} {
			n.warn(name, "has no effect: agent-set-security-context is false")
		}
		return nil
	}

	if sameUser {
		const annotation = "agent-run-as-same-user"
		switch first := d.pod.Spec.Containers[0]; {
		case first.SecurityContext.RunAsUser == nil:
			n.fail(annotation, "the container %s has no securityContext.runAsUser: add it", first.Name)
		case *first.SecurityContext.RunAsUser == 0:
			n.fail(annotation, "the container %s runs as root, but the agent must not run as root: use %sagent-run-as-user instead",
				first.Name, Prefix)
		default:
			user = *first.SecurityContext.RunAsUser
		}
	}

	return object{
		"runAsUser":                user,
		"runAsGroup":               group,
		"runAsNonRoot":             user != 0,
		"readOnlyRootFilesystem":   true,
		"allowPrivilegeEscalation": false,
		"capabilities":             object{"drop": []string{"ALL"}},
		"seccompProfile":           object{"type": "RuntimeDefault"},
	}
}

// probe returns a startup probe that delays the application until every file exists.
func (d *builder) probe() object {
	command := []string{"/bin/sh", "-c", escapeVariables(readyScript), "sh"}
	for _, file := range d.files {
		command = append(command, escapeVariables(file))
	}
	return object{"exec": object{"command": command}, "periodSeconds": 1, "timeoutSeconds": 5, "failureThreshold": 1 << 30}
}

// revokesOnShutdown reports whether the sidecar revokes its token when the pod stops. With auth-type token_file, the token is
// never revoked, because the agent did not create the token.
func revokesOnShutdown(n *annotationSet) bool {
	const annotation = "agent-revoke-on-shutdown"
	if n.getBool(annotation) && n.get("auth-type") == "token_file" {
		n.warn(annotation, "has no effect: with auth-type token_file, the agent does not revoke the token")
		return false
	}
	return n.getBool(annotation)
}

// lifecycle delays the revocation of the token, to give the application time to stop. A native sidecar needs no delay, because
// Kubernetes stops it after the application. lifecycle never returns nil, so that a user's JSON patch can add hooks to the
// returned object.
func lifecycle(n *annotationSet, native bool) object {
	parseSeconds := func(text string) (int, error) { return strconv.Atoi(strings.TrimSuffix(text, "s")) }
	grace := parseAnnotation(n, "agent-revoke-grace", parseSeconds, "a number of seconds")
	if native || grace <= 0 || !revokesOnShutdown(n) || n.get("agent-configmap") != "" {
		return object{}
	}
	return object{"preStop": object{"exec": object{"command": []string{"sleep", strconv.Itoa(grace)}}}}
}
