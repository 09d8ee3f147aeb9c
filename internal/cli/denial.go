package cli

import (
	"cmp"
	"regexp"
	"strings"
)

var (
	// responseErrorText matches an api.ResponseError. Warnings and some errors have only its text, so errors.As would miss them.
	responseErrorText = regexp.MustCompile(`Error making API request\.\n\n(?:Namespace: (.*)\n)?URL: (.*)\nCode: (\d+)\. Errors:\n\n` +
		`(?:\* \d+ errors? occurred:\n\t\* (.*(?:\n\t\* .*)*)|\* (.*))?(\n*)`)
	loginPathPattern = regexp.MustCompile(`(^|/)auth/.+/login(/|$)`)
)

// shortenDenials puts each denial in message on one line. A proxy's error page stays whole, because its URL and body are the only clues.
func shortenDenials(message string) string {
	return responseErrorText.ReplaceAllStringFunc(message, func(long string) string {
		match := responseErrorText.FindStringSubmatch(long)
		namespace, url, status := match[1], match[2], match[3]
		isFailedLogin := status == "400" && loginPathPattern.MatchString(url)
		if status != "401" && status != "403" && !isFailedLogin {
			return long
		}

		reasons := strings.ReplaceAll(cmp.Or(match[4], match[5], "denied"), "\n\t* ", ", ")
		if namespace != "" {
			status += ", namespace " + Printable(namespace)
		}

		line := Printable(reasons) + " (HTTP " + status + ")"
		if strings.HasPrefix(message, long) {
			line = "Error: " + line
		}
		if match[6] != "" && !strings.HasSuffix(message, long) {
			line += "\n"
		}
		return line
	})
}
