package join

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/kube"
)

// Defaults of auto_join_scheme and auto_join_port, and the timeout for a provider.
const (
	autoJoinScheme = "https"
	autoJoinPort   = 8200
	autoJoinLimit  = 5 * time.Second
)

// Discover returns a target for auto_join. It is resolved again at every attempt, because pods come and go. spec
// uses go-discover's syntax:
//
//	provider=k8s label_selector="app.kubernetes.io/name=vault,component=server" namespace=vault
//
// scheme defaults to https, and port to 8200. The only provider is k8s. Its parameters are namespace (the server's
// own by default), label_selector, field_selector, host_network and kubeconfig (not needed in a pod).
// https://developer.hashicorp.com/vault/docs/configuration/storage/raft#retry_join-stanza
func Discover(spec, scheme string, port int, t *tls.Config) (Target, error) {
	p, err := parsePods(spec)
	if err != nil {
		return Target{}, err
	}
	if scheme == "" {
		scheme = autoJoinScheme
	}
	if port == 0 {
		port = autoJoinPort
	}
	if scheme != "http" && scheme != "https" || port < 1 || port > 65535 {
		return Target{}, errors.New("auto_join_scheme must be http or https, and auto_join_port must be a number from 1 to 65535")
	}
	var client *kube.Client
	if p.kubeconfig != "" {
		client, err = kube.Kubeconfig(p.kubeconfig)
	} else {
		client, err = kube.InCluster(kube.InPod())
	}
	if err != nil {
		return Target{}, fmt.Errorf("auto_join: %w", err)
	}
	if p.namespace == "" {
		p.namespace = client.Namespace()
	}
	if p.namespace == "" {
		p.namespace = "default"
	}
	resolve := func(ctx context.Context) ([]Target, error) {
		pods, err := client.Pods(ctx, p.namespace, p.labels, p.fields)
		if err != nil {
			return nil, fmt.Errorf("auto_join: %w", err)
		}
		var found []Target
		for _, pod := range pods {
			ip := pod.IP
			if p.hostNetwork {
				ip = pod.HostIP
			}
			if ip == "" {
				found = append(found, Target{LeaderAPIAddr: "pod " + pod.Name, Err: errors.New("the pod is not running")})
			} else {
				found = append(found, Target{LeaderAPIAddr: scheme + "://" + net.JoinHostPort(ip, strconv.Itoa(port)), TLS: t})
			}
		}
		return found, nil
	}
	return Target{Resolve: resolve}, nil
}

// CheckDiscovery validates spec without contacting the provider.
func CheckDiscovery(spec string) error {
	_, err := parsePods(spec)
	return err
}

// ReadsFile reports whether spec names a file for the server to read.
func ReadsFile(spec string) bool {
	p, err := parsePods(spec)
	return err == nil && p.kubeconfig != ""
}

// pods is a parsed auto_join of the provider k8s.
type pods struct {
	namespace, labels, fields string
	kubeconfig                string
	hostNetwork               bool
}

func parsePods(spec string) (pods, error) {
	p := pods{}
	values, err := parseDiscover(spec)
	if err != nil {
		return p, fmt.Errorf("auto_join: %w", err)
	}
	provider := values["provider"]
	delete(values, "provider")
	switch provider {
	case "k8s":
	case "":
		return p, errors.New(`auto_join: provider is missing: use a value such as "provider=k8s namespace=vault label_selector=\"app.kubernetes.io/name=vault\""`)
	default:
		return p, fmt.Errorf("auto_join: the provider %q is not supported: use provider=k8s, or a retry_join block with leader_api_addr for each node", provider)
	}
	for key, value := range values {
		switch key {
		case "namespace":
			p.namespace = value
		case "label_selector":
			p.labels = value
		case "field_selector":
			p.fields = value
		case "kubeconfig":
			p.kubeconfig = value
		case "host_network":
			if p.hostNetwork, err = strconv.ParseBool(value); err != nil {
				return p, fmt.Errorf("auto_join: host_network must be true or false, not %q", value)
			}
		default:
			return p, fmt.Errorf("auto_join: the provider k8s has no parameter %q: use namespace, label_selector, field_selector, host_network or kubeconfig", key)
		}
	}
	return p, nil
}

// parseDiscover parses go-discover's space-separated key=value pairs. A key or value with spaces, quotes or
// backslashes must be in double quotes, where a backslash escapes the next character.
// https://github.com/hashicorp/go-discover#readme
func parseDiscover(spec string) (map[string]string, error) {
	const space = " \t\r\n"
	values := map[string]string{}
	at := func(rest string) int { return len(spec) - len(rest) + 1 } // errors omit values, which may be secret
	for rest := strings.TrimLeft(spec, space); rest != ""; rest = strings.TrimLeft(rest, space) {
		key, after, err := discoverWord(rest, space+"=")
		if err != nil {
			return nil, err
		}
		after, ok := strings.CutPrefix(after, "=")
		if key == "" || !ok {
			return nil, fmt.Errorf("expected key=value at character %d", at(rest))
		}
		value, after, err := discoverWord(after, space)
		if err != nil {
			return nil, err
		}
		if after != "" && !strings.ContainsRune(space, rune(after[0])) {
			return nil, fmt.Errorf("expected a space at character %d", at(after))
		}
		if _, twice := values[key]; twice {
			return nil, fmt.Errorf("%q is set twice: keep one", key)
		}
		values[key], rest = value, after
	}
	return values, nil
}

// discoverWord reads a quoted word, or a bare word up to any character in end.
func discoverWord(text, end string) (word, rest string, err error) {
	if !strings.HasPrefix(text, `"`) {
		i := strings.IndexAny(text, end)
		if i < 0 {
			i = len(text)
		}
		if strings.ContainsAny(text[:i], `"\`) {
			return "", "", errors.New("quotes and backslashes are allowed only inside double quotes, as in key=\"va\\\"lue\"")
		}
		return text[:i], text[i:], nil
	}
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		switch c := text[i]; c {
		case '"':
			return b.String(), text[i+1:], nil
		case '\\':
			if i++; i == len(text) {
				return "", "", errors.New("the double quote is not closed")
			}
			b.WriteByte(text[i])
		default:
			b.WriteByte(c)
		}
	}
	return "", "", errors.New("the double quote is not closed")
}
