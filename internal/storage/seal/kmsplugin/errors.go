package kmsplugin

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/strongroom/strongroom/internal/base/printable"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const maxMessage = 600

var errGarbage = errors.New("the plugin's decryption did not return the original plaintext; check the plugin and its device or service")

// wrongPINCodes are the PKCS#11 errors of a login that may have counted towards the token's lockout.
func wrongPINCodes() []string {
	return []string{"CKR_PIN_INCORRECT", "CKR_PIN_INVALID", "CKR_PIN_LEN_RANGE"}
}

func mentionedIn(err error) func(string) bool {
	return func(word string) bool { return strings.Contains(err.Error(), word) }
}

// classify returns the seal's error for a failure. Our plugin sets a gRPC code; most others send only a message.
func classify(err error) error {
	switch {
	case errors.Is(err, errGarbage):
		return seal.ErrBadResponse
	case errors.Is(err, pluginhost.ErrUntrusted):
		return seal.ErrRefused
	case errors.Is(err, context.DeadlineExceeded):
		return seal.ErrTimeout
	}

	st, fromPlugin := status.FromError(err)
	if !fromPlugin {
		return seal.ErrUnreachable
	}

	switch st.Code() {
	case codes.DeadlineExceeded:
		return seal.ErrTimeout
	case codes.Unavailable, codes.Aborted, codes.Canceled:
		return seal.ErrUnreachable
	case codes.FailedPrecondition, codes.NotFound:
		return seal.ErrNoKey
	case codes.InvalidArgument:
		return seal.ErrSettings
	case codes.DataLoss:
		return secret.ErrOpen
	case codes.Internal, codes.ResourceExhausted, codes.Unimplemented:
		return seal.ErrBadResponse
	case codes.Unknown:
		return classifyMessage(err)
	}
	return seal.ErrRefused
}

func classifyMessage(err error) error {
	mentions := func(words ...string) bool { return slices.ContainsFunc(words, mentionedIn(err)) }
	switch {
	case mentions("message authentication failed", "CKR_ENCRYPTED_DATA_INVALID"):
		return secret.ErrOpen
	case mentions("deadline exceeded", "i/o timeout"):
		return seal.ErrTimeout
	case mentions("dial tcp", "connection reset", "CKR_DEVICE_", "CKR_TOKEN_NOT_PRESENT"):
		return seal.ErrUnreachable
	}
	return seal.ErrRefused
}

// connectionLost reports whether gRPC failed to reach the plugin, as after a crash.
func connectionLost(err error) bool { return status.Code(err) == codes.Unavailable }

func describeError(err error) string {
	message := status.Convert(err).Message()
	if connectionLost(err) {
		return "the plugin exited or lost its connection; the next call to the seal restarts the plugin (" + message + ")"
	}
	return message
}

// secretValues returns what must not appear in an error, longest first: parameters that are not public, and the values of env.
func secretValues(params map[string]string, public []string, c pluginhost.Command) []string {
	var values []string
	add := func(value string) {
		for line := range strings.Lines(value) {
			// Shorter values are flags and numbers. Replacing them would garble the message.
			line = strings.TrimSpace(line)
			if len(line) >= 6 {
				values = append(values, line, strings.Trim(strconv.Quote(line), `"`))
			}
		}
	}

	for name, value := range params {
		if !slices.Contains(public, name) {
			add(value)
		}
	}
	for _, entry := range c.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		isConfigured := slices.Contains(c.Env, entry) || slices.Contains(c.Env, name) // as NAME=VALUE, or as NAME alone
		if isConfigured {
			add(value)
		}
	}
	if pin := params["pin"]; pin != "" { // however short it is
		values = append(values, pin)
	}

	slices.SortFunc(values, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return values
}

// redact makes a plugin's message safe for the log: no secrets, one line, and a bounded length.
func redact(message string, secrets []string) string {
	var pairs []string
	for _, s := range secrets {
		pairs = append(pairs, s, "[redacted]")
	}
	message = strings.NewReplacer(pairs...).Replace(message)

	if len(message) > maxMessage {
		message = message[:maxMessage] + "…"
	}

	return printable.Line(strings.ToValidUTF8(message, ""))
}
