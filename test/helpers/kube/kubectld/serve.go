package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
	"k8s.io/kubectl/pkg/cmd/util"
)

// patience is how long a command waits for the one before it, which may itself wait for something.
const patience = 500 * time.Millisecond

// exit is what a command panics with in place of ending the process.
type exit int

// serve listens in the working directory.
func serve() {
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: "kubectld.sock"})
	if err != nil {
		log.Fatal(err)
	}
	util.BehaviorOnFatal(func(text string, code int) {
		if text != "" {
			fmt.Fprintln(os.Stderr, strings.TrimSuffix(text, "\n"))
		}
		panic(exit(code))
	})
	fd, err := unix.FcntlInt(2, unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		log.Fatal(err)
	}
	own := os.NewFile(uintptr(fd), "the log")
	busy := make(chan struct{}, 1) // the working directory, the environment and the standard streams belong to the whole process
	for {
		client, err := listener.AcceptUnix()
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			defer client.Close()
			select {
			case busy <- struct{}{}:
			case <-time.After(patience):
				return // the client becomes kubectl itself
			}
			defer func() { <-busy }()
			if err := answer(client, own); err != nil {
				fmt.Fprintln(own, err)
			}
		}()
	}
}

// answer runs a client's command with its streams. It writes a byte before it begins, and the exit code.
func answer(client *net.UnixConn, own *os.File) error {
	streams, err := receive(client)
	if err != nil {
		return err
	}
	release := sync.OnceFunc(func() { // whoever started the client waits until nobody has its streams
		for i, stream := range streams {
			_ = errors.Join(unix.Dup3(int(own.Fd()), i, 0), unix.Close(stream))
		}
	})
	defer release()
	var command struct {
		Dir       string
		Args, Env []string
	}
	if err := json.NewDecoder(client).Decode(&command); err != nil {
		return err
	}
	os.Clearenv()
	for _, variable := range command.Env {
		name, value, _ := strings.Cut(variable, "=")
		err = errors.Join(err, os.Setenv(name, value))
	}
	// Without PATH it looks for no plugins, which takes a tenth of the time.
	if err := errors.Join(err, os.Unsetenv("PATH"), os.Chdir(command.Dir)); err != nil {
		return err
	}
	if _, err := client.Write([]byte{0}); err != nil {
		return err
	}
	for i, stream := range streams {
		err = errors.Join(err, unix.Dup3(stream, i, 0))
	}
	go func() {
		// The client may be killed during the command. Only the end of the connection shows that:
		// the decoder may have left the newline after the command unread.
		_, _ = io.Copy(io.Discard, client)
		release()
	}()
	os.Args = append([]string{"kubectl"}, command.Args...)
	code := perform()
	release()
	_, written := client.Write([]byte{byte(code)})
	return errors.Join(err, written)
}

// receive returns the client's standard streams.
func receive(client *net.UnixConn) (streams []int, err error) {
	control := make([]byte, unix.CmsgSpace(3*4))
	_, n, _, _, err := client.ReadMsgUnix(make([]byte, 1), control)
	if err != nil {
		return nil, err
	}
	messages, err := unix.ParseSocketControlMessage(control[:n])
	if err != nil || len(messages) != 1 {
		return nil, fmt.Errorf("%d control messages: %w", len(messages), err)
	}
	return unix.ParseUnixRights(&messages[0])
}

// perform runs the command in os.Args and returns its exit code.
func perform() (code exit) {
	defer func() {
		if end := recover(); end != nil {
			var ok bool
			if code, ok = end.(exit); !ok {
				fmt.Fprintln(os.Stderr, "panic:", end)
				code = 2
			}
		}
	}()
	run()
	return 0
}
