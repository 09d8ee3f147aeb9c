//go:build integration

package e2e_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// kube asks a Kubernetes as its administrator.
type kube struct {
	command func(ctx context.Context, args ...string) *exec.Cmd // kubectl with arguments
	proxy   string                                              // URL of the API, which asks for no login
}

// newKube starts a kubectl proxy: what is asked again and again starts no process each time.
func newKube(t *testing.T, command func(ctx context.Context, args ...string) *exec.Cmd) kube {
	t.Helper()
	return kube{command: command, proxy: "http://" + listening(t, command(t.Context(), "proxy", "--port=0"), `^Starting to serve on (\S+)`)}
}

// listening starts a command that runs until the test ends, and returns the address in the first line that it prints.
func listening(t *testing.T, cmd *exec.Cmd, first string) (address string) {
	t.Helper()
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	line, _ := bufio.NewReader(out).ReadString('\n')
	m := regexp.MustCompile(first).FindStringSubmatch(line)
	if m == nil {
		t.Fatalf("%s says %q", strings.Join(cmd.Args, " "), line)
	}
	return m[1]
}

// ask gets a path of the API, and whether there is something.
func (k kube) ask(t *testing.T, path string) (answer []byte, found bool) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, k.proxy+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if answer, err = io.ReadAll(response.Body); err != nil {
		t.Fatal(err)
	}
	return answer, response.StatusCode == http.StatusOK
}

// object gets one of the API, which must be there.
func (k kube) object(t *testing.T, path string, into any) {
	t.Helper()
	answer, found := k.ask(t, path)
	if !found {
		t.Fatalf("%s: %s", path, answer)
	}
	if err := json.Unmarshal(answer, into); err != nil {
		t.Fatal(err)
	}
}

// kubectl runs kubectl as the administrator and returns what it prints.
func (k kube) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return k.pipe(t, "", args...)
}

// pipe is kubectl with an input.
func (k kube) pipe(t *testing.T, input string, args ...string) string {
	t.Helper()
	cmd := k.command(t.Context(), args...)
	cmd.Stdin = strings.NewReader(input)
	var errs bytes.Buffer
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("kubectl %s: %v\n%s%s", strings.Join(args, " "), err, errs.String(), out)
	}
	return string(out)
}

// condition waits until a VaultSecret has a status, and returns its message.
func (k kube) condition(t *testing.T, namespace, name, status string, within time.Duration) (message string) {
	t.Helper()
	poll.Within(t, within, func() error {
		var vs struct {
			Status struct {
				Status     string `json:"status"`
				Conditions []struct {
					Message string `json:"message"`
				} `json:"conditions"`
			} `json:"status"`
		}
		k.object(t, "/apis/secrets.hashicorp.com/v1beta1/namespaces/"+namespace+"/vaultsecrets/"+name, &vs)
		if len(vs.Status.Conditions) > 0 {
			message = vs.Status.Conditions[0].Message
		}
		if vs.Status.Status != status {
			return fmt.Errorf("VaultSecret %s/%s is %q (%s), want %s", namespace, name, vs.Status.Status, message, status)
		}
		return nil
	})
	return message
}

// secret is what a Secret holds.
func (k kube) secret(t *testing.T, namespace, name string) map[string]string {
	t.Helper()
	var s struct {
		Data map[string][]byte `json:"data"`
	}
	k.object(t, "/api/v1/namespaces/"+namespace+"/secrets/"+name, &s)
	data := make(map[string]string, len(s.Data))
	for key, value := range s.Data {
		data[key] = string(value)
	}
	return data
}

// events are the messages of a namespace's events that a field selector takes.
func (k kube) events(t *testing.T, namespace, selector string) string {
	t.Helper()
	var list struct{ Items []struct{ Message string } }
	k.object(t, "/api/v1/namespaces/"+namespace+"/events?fieldSelector="+url.QueryEscape(selector), &list)
	var all []string
	for _, event := range list.Items {
		all = append(all, event.Message)
	}
	return strings.Join(all, " ")
}

// log is what a container has printed.
func (k kube) log(t *testing.T, namespace, pod, container string) string {
	t.Helper()
	said, _ := k.ask(t, "/api/v1/namespaces/"+namespace+"/pods/"+pod+"/log?container="+container)
	return string(said)
}
