// Command kubectl has kubectld run its command, where the variable KUBECTLD names the folder that one listens in. Otherwise it becomes
// kubectld itself. Tests run hundreds of commands, and starting the whole program takes most of their time.
package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

func main() {
	if dir := os.Getenv("KUBECTLD"); dir != "" && brief(os.Args[1:]) {
		if code, done := ask(dir); done {
			os.Exit(code)
		}
	}
	program, err := os.Executable()
	if err == nil {
		err = syscall.Exec(filepath.Join(filepath.Dir(program), "kubectld"), append([]string{"kubectl"}, os.Args[1:]...), os.Environ())
	}
	fmt.Fprintln(os.Stderr, "kubectl:", err)
	os.Exit(1)
}

var (
	briefCommands = strings.Fields("annotate apply auth config create delete describe exec get label logs patch rollout scale version wait")
	// With these a command lasts until it is interrupted, or reads what is typed.
	lastingFlags = strings.Fields("-w --watch --watch-only -i -t -it -ti --stdin --tty --follow")
)

// brief says whether a command ends by itself and is no plugin, which would take the place of kubectld.
func brief(args []string) bool {
	if end := slices.Index(args, "--"); end >= 0 { // what follows is for the program in a pod
		args = args[:end]
	}
	if slices.ContainsFunc(args, func(arg string) bool { return slices.Contains(lastingFlags, arg) }) {
		return false
	}
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		if args[0] == "-n" {
			args = args[1:]
		}
		args = args[min(1, len(args)):]
	}
	return len(args) > 0 && slices.Contains(briefCommands, args[0]) && (args[0] != "logs" || !slices.Contains(args, "-f"))
}

// ask has the kubectld in a folder run this command. It is done unless kubectld is busy or gone.
func ask(dir string) (code int, done bool) {
	here, err := os.Getwd()
	if err != nil || os.Chdir(dir) != nil { // a socket's path may have 107 bytes
		return 0, false
	}
	server, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: "kubectld.sock"})
	if os.Chdir(here) != nil || err != nil {
		return 0, false
	}
	if _, _, err := server.WriteMsgUnix([]byte{'\n'}, syscall.UnixRights(0, 1, 2), nil); err != nil {
		return 0, false
	}
	err = json.NewEncoder(server).Encode(map[string]any{"Dir": here, "Args": os.Args[1:], "Env": os.Environ()})
	if err != nil {
		return 0, false
	}
	answer := make([]byte, 1)
	if _, err := server.Read(answer); err != nil { // it has not begun
		return 0, false
	}
	if _, err := server.Read(answer); err != nil {
		fmt.Fprintln(os.Stderr, "kubectl: kubectld ended during the command:", err)
		return 1, true
	}
	return int(answer[0]), true
}
