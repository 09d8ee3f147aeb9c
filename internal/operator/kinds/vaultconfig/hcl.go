package vaultconfig

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/api/v1beta1"
)

func policyText(rules []v1beta1.PolicyRule) string {
	blocks := make([]string, len(rules))
	for i, rule := range rules {
		var b strings.Builder
		fmt.Fprintf(&b, "path %s {\n  capabilities = %s\n", quoteHCL(rule.Path), quoteList(rule.Capabilities))
		if len(rule.RequiredParameters) > 0 {
			fmt.Fprintf(&b, "  required_parameters = %s\n", quoteList(rule.RequiredParameters))
		}
		writeParameters(&b, "allowed_parameters", rule.AllowedParameters)
		writeParameters(&b, "denied_parameters", rule.DeniedParameters)
		blocks[i] = b.String() + "}\n"
	}
	return strings.Join(blocks, "\n")
}

func writeParameters(b *strings.Builder, name string, parameters []v1beta1.PolicyParameter) {
	if len(parameters) == 0 {
		return
	}

	fmt.Fprintf(b, "  %s = {\n", name)
	for _, parameter := range parameters {
		fmt.Fprintf(b, "    %s = %s\n", quoteHCL(parameter.Name), quoteList(parameter.Values))
	}
	b.WriteString("  }\n")
}

// quoteHCL also escapes "${": inside it, HCL treats quotes and backslashes differently.
func quoteHCL(text string) string { return strings.ReplaceAll(strconv.Quote(text), "${", `\u0024{`) }

func quoteList(items []string) string {
	quoted := make([]string, len(items))
	for i, item := range items {
		quoted[i] = quoteHCL(item)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
