package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/shell"
)

// IsInterceptedRequest reports whether err holds a request that -output-curl-string or -output-policy intercepted.
func IsInterceptedRequest(err error) bool {
	var curl *api.OutputStringError
	var policy *api.OutputPolicyError
	return errors.As(err, &curl) || errors.As(err, &policy)
}

// printInterceptedRequest prints the intercepted request in err. It returns any other error unchanged.
func printInterceptedRequest(ctx context.Context, c *Call, err error) error {
	var text string
	if curl, ok := errors.AsType[*api.OutputStringError](err); ok {
		text, err = curlCommand(c, curl)
	} else if policy, ok := errors.AsType[*api.OutputPolicyError](err); ok {
		text, err = policyFor(ctx, c, policy)
	} else {
		return err
	}
	if err != nil {
		return Usagef("Error describing the request: %w", err)
	}

	c.Println(text)
	return nil
}

// curlCommand replaces the client library's version, which does not quote "&" in the URL or "$" in headers.
func curlCommand(c *Call, r *api.OutputStringError) (string, error) {
	body, err := r.BodyBytes()
	if err != nil {
		return "", err
	}

	caFile, err := c.curlCAFile()
	if err != nil {
		return "", err
	}

	tls := c.Options.TLS
	words := []string{"curl"}
	if tls.Insecure {
		words = append(words, "--insecure")
	}
	if r.Method != http.MethodGet {
		words = append(words, "-X", r.Method)
	}

	tlsFiles := []struct{ flag, path string }{
		{"--cacert", caFile},
		{"--capath", tls.CAPath},
		{"--cert", tls.ClientCert},
		{"--key", tls.ClientKey},
	}
	for _, file := range tlsFiles {
		if file.path != "" {
			words = append(words, file.flag, shell.SingleQuote(file.path))
		}
	}

	for _, name := range SortedKeys(r.Header) {
		for _, value := range r.Header[name] {
			switch line := name + ": " + value; {
			case name == api.AuthHeaderName:
				words = append(words, "-H", `"`+name+`: $(`+c.printTokenCommand()+`)"`)
			case strings.ContainsAny(line, "\"$`\\!"):
				words = append(words, "-H", shell.SingleQuote(line))
			default:
				words = append(words, "-H", `"`+line+`"`)
			}
		}
	}

	if c.Upload != "" {
		words = append(words, "--data-binary", shell.SingleQuote("@"+c.Upload))
	} else if len(body) > 0 {
		words = append(words, "-d", shell.SingleQuote(string(body)))
	}

	url := r.URL.String()
	if strings.ContainsAny(url, "&;$()'*![]") {
		url = shell.SingleQuote(url)
	}
	return strings.Join(append(words, url), " "), nil
}

// PolicyRule is one path block of a policy.
type PolicyRule struct {
	Path         string
	Capabilities []string
}

func (r PolicyRule) String() string {
	return fmt.Sprintf("path %q {\n  capabilities = [\"%s\"]\n}", r.Path, strings.Join(r.Capabilities, `", "`))
}

// AlsoNeeds records a later request of this command for -output-policy, which stops at the first request.
func AlsoNeeds(c *Call, path string, capabilities ...string) {
	c.laterRules = append(c.laterRules, PolicyRule{path, capabilities})
}

var (
	// libraryRule parses the client library's policy, because the library exports neither the path nor the method.
	libraryRule = regexp.MustCompile(`(?s)^path "(.*)" \{\n  capabilities = \["(.*)"\]\n\}$`)
	// sudoPaths need sudo on this server and are missing from the client library's list.
	sudoPaths = regexp.MustCompile(`^sys/(access/(who|explain|review|dry-run/.+)|pprof(/.+)?|internal/audit/search|` +
		`storage/export|storage/raft/(snapshot(-import|-auto/(resume|run)/.+)|cluster-ca/rotate)|` +
		`rotate/keyring|rekey.*|seals/(apply|update)|generate-root.*)$|^auth/.+/users/[^/]+/check-password$`)
	// pkiSudoPaths need sudo on a PKI engine. The client library knows them only for an engine at pki/.
	pkiSudoPaths = regexp.MustCompile(`/(root|root/sign-self-issued)$`)
)

func policyFor(ctx context.Context, c *Call, request *api.OutputPolicyError) (string, error) {
	text, err := request.HCLString()
	if err != nil {
		return text, err
	}
	match := libraryRule.FindStringSubmatch(text)
	if match == nil {
		return text, nil
	}

	first := PolicyRule{match[1], strings.Split(match[2], `", "`)}
	if !slices.Contains(first.Capabilities, "sudo") && needsSudo(ctx, c, first.Path) {
		first.Capabilities = append(first.Capabilities, "sudo")
	}

	var later strings.Builder
	for _, rule := range c.laterRules {
		if rule.Path == first.Path {
			missing := slices.DeleteFunc(rule.Capabilities, func(name string) bool { return slices.Contains(first.Capabilities, name) })
			first.Capabilities = append(first.Capabilities, missing...)
		} else {
			later.WriteString("\n" + rule.String())
		}
	}
	return first.String() + later.String(), nil
}

func needsSudo(ctx context.Context, c *Call, path string) bool {
	if !pkiSudoPaths.MatchString(path) {
		return sudoPaths.MatchString(path)
	}

	client, err := c.Client()
	return err == nil && MountType(ctx, client, path) == "pki"
}
