package settings

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/hashicorp/go-sockaddr/template"
)

// expandHost evaluates the go-sockaddr template in "host:port", if there is one. An IPv6 result gets its brackets.
// An empty host is an error: a listener would bind every interface instead of the one that the template selects.
func expandHost(s string) (string, error) {
	if !strings.Contains(s, "{{") {
		return s, nil
	}

	out, err := template.Parse(s)
	if err != nil {
		return "", fmt.Errorf("cannot evaluate the address template: %w", err)
	}

	out = strings.TrimSpace(out)
	scheme, rest := "", out
	if before, after, isURL := strings.Cut(out, "://"); isURL {
		scheme, rest = before+"://", after
	}
	host, port := rest, ""
	endsInTemplate := strings.HasSuffix(s, "}}") // then a colon may belong to an IPv6 address
	if i := strings.LastIndexByte(rest, ':'); i >= 0 && !endsInTemplate {
		host, port = rest[:i], rest[i:]
	}

	addr, err := netip.ParseAddr(host)
	isIP := err == nil
	startsWithPort := strings.HasPrefix(host, ":") && !isIP
	switch {
	case strings.Trim(host, "[]/") == "" || startsWithPort:
		return "", fmt.Errorf("the template %q matches no address of this machine: check its interface name and filters", s)
	case strings.ContainsAny(host, " ,"):
		return "", fmt.Errorf("the template %q matches several addresses (%s): make it match only one, for example by adding \"| limit 1\"",
			s, host)
	case isIP && addr.Is6():
		host = "[" + host + "]"
	}
	return scheme + host + port, nil
}

// ParseHostPort expands and checks "host:port". The host may be empty, unless a template produced it.
func ParseHostPort(s string) (string, error) {
	s, err := expandHost(s)
	if err != nil {
		return "", err
	}

	_, port, err := net.SplitHostPort(s)
	if err != nil {
		return "", fmt.Errorf("%q is not host:port: use a value such as 127.0.0.1:8200 or [::]:8200", s)
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", fmt.Errorf("the port of %q must be a number from 0 to 65535", s)
	}
	return s, nil
}

// Address decodes "host:port" with ParseHostPort.
func Address(to *string) Setter { return Parsed(to, ParseHostPort) }

// unbracketedIPv6 matches an IPv6 address and port without brackets, which is what "http://$(POD_IP):8200" expands to in a pod.
var unbracketedIPv6 = regexp.MustCompile(`^(https?://)([0-9A-Fa-f]*:[0-9A-Fa-f:.]*):([0-9]+)/?$`)

// ParseBaseURL expands and checks a node's address, which is a scheme, a host and maybe a port.
func ParseBaseURL(s string) (string, error) {
	s, err := expandHost(strings.TrimRight(s, "/"))
	if err != nil {
		return "", err
	}

	s = unbracketedIPv6.ReplaceAllString(s, "$1[$2]:$3")
	u, err := url.Parse(s)
	if err != nil || !isBaseURL(u) {
		return "", errors.New("must be a full URL, such as https://vault-0.example.com:8200")
	}

	if port := u.Port(); port != "" {
		if _, err := strconv.ParseUint(port, 10, 16); err != nil {
			return "", errors.New("the port must be a number from 0 to 65535")
		}
	}
	return s, nil
}

func isBaseURL(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	hasExtras := u.User != nil || u.RawQuery != "" || u.Fragment != ""
	return isHTTP && u.Hostname() != "" && !hasExtras
}

// BaseURL decodes a node's address with ParseBaseURL.
func BaseURL(to *string) Setter { return Parsed(to, ParseBaseURL) }
