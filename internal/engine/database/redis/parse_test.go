package redis

import (
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"
)

func TestParseRules(t *testing.T) {
	for want, statements := range map[string][]string{
		"~* +@read":           nil,
		"":                    {"[]"},
		"~a* +get":            {" [\"~a*\",\r\n \"+get\"]\n"},
		"~[ab]* (+set ~b) on": {"~[ab]*", "(+set ~b) on"},
	} {
		if got, err := ParseRules(statements); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: %q, %v", statements, got, err)
		}
	}
	for _, statements := range [][]string{{"NOPASS"}, {"nopass\x00x"}, {"reset"}, {"resetpass"}, {"+get >secret"}, {"(>secret)"}, {"<secret"}, {"#secret"}, {"!secret"}, {`["secret"`}, {`["+get"]`, `["-get"]`}, {`[1]`}} {
		if got, err := ParseRules(statements); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %q, %v", statements, got, err)
		}
	}
}

func FuzzParseRules(f *testing.F) {
	f.Add(`["~a*", "(+get nopass)", ">p"]`)
	f.Fuzz(func(t *testing.T, statement string) {
		rules, _ := ParseRules([]string{statement})
		if slices.ContainsFunc(rules, func(rule string) bool { return strings.EqualFold(rule, "nopass") || rule[0] == '>' || rule[0] == '#' }) {
			t.Errorf("rules %q", rules)
		}
	})
}

// cannedConn is a connection whose peer has sent what its reader holds.
type cannedConn struct {
	net.Conn
	reader io.Reader
}

func (c cannedConn) Read(p []byte) (int, error)    { return c.reader.Read(p) }
func (cannedConn) Close() error                    { return nil }
func (cannedConn) SetReadDeadline(time.Time) error { return nil }

func receive(reply string) (any, error) {
	return redis.NewConn(limitReplies(cannedConn{reader: strings.NewReader(reply)}), 0, 0).Receive()
}

func TestReplyLimits(t *testing.T) {
	for _, reply := range []string{"$99999999\r\n", "*99999\r\n", "*1\r\n$99999999999999999999\r\n", strings.Repeat("*1\r\n", 2*maxReplyItems)} {
		if _, err := receive(reply); !errors.Is(err, errReplyTooLarge) {
			t.Errorf("%.30q: %v", reply, err)
		}
	}
	long := strings.Repeat("\r\n*99999", 2000)
	if got, err := redis.Strings(receive("*3\r\n$-1\r\n$0\r\n\r\n$16000\r\n" + long + "\r\n")); err != nil || !slices.Equal(got, []string{"", "", long}) {
		t.Errorf("a string that looks like a reply: %v", err)
	}
}

func FuzzReply(f *testing.F) {
	f.Add("*2\r\n$1\r\na\r\n*1\r\n:1\r\n")
	f.Add("*2\r\n$-2\r\n*9999999999999\r\n")
	f.Fuzz(func(t *testing.T, reply string) {
		got, _ := receive(reply)
		if list, _ := got.([]any); len(list) > maxReplyItems {
			t.Errorf("%d items", len(list))
		}
	})
}
