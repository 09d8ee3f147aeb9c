// Package mototest runs moto, an emulator of AWS, on loopback. Its proxy records requests and injects faults.
package mototest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Region is where tests keep their keys.
const Region = "eu-west-1"

// Server is a running moto. It accepts any credentials.
type Server struct{ URL string }

// Start runs moto until the test ends, and installs it on first use.
func Start(t testing.TB) *Server {
	t.Helper()
	bin := conda.Require(t, "moto=5.1", "flask", "flask-cors")
	dir := t.TempDir()
	log, err := os.Create(filepath.Join(dir, "log"))
	must(t, err)
	defer log.Close()
	cmd := exec.Command(filepath.Join(bin, "moto_server"), "-H", "127.0.0.1", "-p", "0")
	cmd.Env = []string{"HOME=" + dir, "TMPDIR=" + dir, "AWS_EC2_METADATA_DISABLED=true"}
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	exited, err := child.Start(cmd)
	must(t, err)
	t.Cleanup(func() {
		cmd.Process.Kill()
		<-exited
	})
	listening := regexp.MustCompile(`Running on (http://127\.0\.0\.1:\d+)\s`)
	var match [][]byte
	poll.Within(t, 3*time.Minute, func() error {
		text, _ := os.ReadFile(log.Name())
		if match = listening.FindSubmatch(text); match != nil {
			return nil
		}
		select {
		case <-exited:
			t.Fatalf("moto exited:\n%s", text)
		default:
		}
		return fmt.Errorf("moto did not start:\n%s", text)
	})
	return &Server{string(match[1])}
}

// KMS calls an operation of KMS in a region, and returns the response.
func (s *Server) KMS(t testing.TB, region, operation string, input map[string]any) (output map[string]any) {
	t.Helper()
	body, err := json.Marshal(input)
	must(t, err)
	must(t, json.Unmarshal(s.post(t, "kms", region, "application/x-amz-json-1.1", "TrentService."+operation, body), &output))
	return output
}

// LoadSTS has moto import its STS code. That can take longer than a client waits.
func (s *Server) LoadSTS(t testing.TB) {
	t.Helper()
	s.post(t, "sts", Region, "application/x-www-form-urlencoded", "", []byte("Action=GetCallerIdentity&Version=2011-06-15"))
}

func (s *Server) post(t testing.TB, service, region, contentType, target string, body []byte) []byte {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL, bytes.NewReader(body))
	must(t, err)
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("X-Amz-Target", target)
	req.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=admin/20000101/"+region+"/"+service+"/aws4_request, SignedHeaders=host, Signature=0")
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("moto: %s %s: %s: %s (%v)", service, target, resp.Status, body, err)
	}
	return body
}

// CreateKey returns the ARN of a new symmetric key.
func (s *Server) CreateKey(t testing.TB, region string) string {
	t.Helper()
	return s.KMS(t, region, "CreateKey", map[string]any{"Description": t.Name()})["KeyMetadata"].(map[string]any)["Arn"].(string)
}

// KeyID returns the ID in a key's ARN.
func KeyID(arn string) string { return arn[strings.LastIndex(arn, "/")+1:] }

// Isolate keeps the test from the machine's own AWS settings, and from the metadata service.
func Isolate(t testing.TB) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS") || strings.HasPrefix(name, "VAULT_AWSKMS") {
			t.Setenv(name, "") // restores it afterwards
			os.Unsetenv(name)
		}
	}
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
