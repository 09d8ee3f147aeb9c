package pkill

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/agent/files"
)

const usage = `Usage: pkill [-SIGNAL] [-efnovx] [-P PARENT] [-u USER] [PATTERN]
       pgrep [-aflnovx] [-P PARENT] [-u USER] [PATTERN]

  PATTERN is a regular expression that is matched against a process's name and its argv[0].

  -f  match the whole command line       -x  require an exact match
  -n  only the newest                    -o  only the oldest
  -v  invert the match                   -e  print what was signalled
  -l  print names                        -a  print command lines
`

type options struct {
	signal       syscall.Signal
	switches     string         // the single-letter flags that were given, except those that take a value
	parent, user int            // -1 matches any
	pattern      *regexp.Regexp // nil matches any
}

func (o *options) hasSwitch(letter rune) bool { return strings.ContainsRune(o.switches, letter) }

func parse(kill bool, args []string) (*options, error) {
	o := &options{signal: syscall.SIGTERM, parent: -1, user: -1}
	var patterns []string
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]

		option, isOption := strings.CutPrefix(arg, "-")
		signal, isSignal := parseSignal(option)
		switch {
		case kill && isOption && isSignal:
			o.signal = signal
		case arg == "--":
			patterns = append(patterns, args...)
			args = nil
		case !isOption || option == "":
			patterns = append(patterns, arg)
		default:
			rest, err := o.parseLetters(kill, option, args)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", arg, err)
			}
			args = rest
		}
	}

	return o, o.compile(patterns)
}

func parseSignal(text string) (syscall.Signal, bool) {
	if number, err := strconv.ParseUint(text, 10, 7); err == nil {
		return syscall.Signal(number), true
	}
	signal, err := child.ParseSignal(text)
	return signal, err == nil
}

// parseLetters reads a group of options such as -fx or -u100, and returns the arguments that remain.
func (o *options) parseLetters(kill bool, letters string, args []string) (rest []string, err error) {
	known := "aflnovx"
	if kill {
		known = "efnovx"
	}

	// The switches come first. The next letter takes a value: the rest of the group, or else the next argument.
	withValue := strings.TrimLeft(letters, known)
	o.switches += strings.TrimSuffix(letters, withValue)
	if withValue == "" {
		return args, nil
	}

	value := withValue[1:]
	if value == "" && len(args) > 0 {
		value, args = args[0], args[1:]
	}

	switch withValue[0] {
	case 'P':
		o.parent, err = strconv.Atoi(value)
		if err != nil || o.parent < 0 {
			return args, fmt.Errorf("%q is not a process ID", value)
		}
	case 'u':
		o.user, err = files.User(value)
		if err != nil || o.user < 0 {
			return args, fmt.Errorf("unknown user %q", value)
		}
	default:
		return args, errors.New("unknown option or signal")
	}
	return args, nil
}

// compile sets the pattern. It rejects an empty pattern (from an unset shell variable, for example), which would match every process.
func (o *options) compile(patterns []string) error {
	hasOtherFilter := o.parent >= 0 || o.user >= 0
	switch {
	case len(patterns) == 0 && hasOtherFilter:
		return nil
	case len(patterns) != 1 || patterns[0] == "":
		return errors.New("specify exactly one pattern")
	}

	var err error
	o.pattern, err = regexp.Compile(patterns[0])
	if err != nil {
		return err
	}

	if o.hasSwitch('x') {
		o.pattern, err = regexp.Compile("^(?:" + patterns[0] + ")$")
	}
	return err
}
