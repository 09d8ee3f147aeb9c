package cli

import (
	_ "embed"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

//go:embed scenarios/functions.sh
var functions []byte

// play runs a scenario, and passes the result of each compared step to observe.
func (s *sandbox) play(t *testing.T, steps []step, observe func(step, result)) {
	s.addFixtures(t)

	var address string
	var servers int
	for _, step := range steps {
		command, isPreparation := strings.CutPrefix(step.line, "@do ")
		switch {
		case step.line == "@server":
			s.env = append(s.env, "PREVIOUS="+address)
			servers++
			address = s.startServer(t, servers)

		case isPreparation:
			if r := s.run(t, command); r.code != 0 {
				t.Fatalf("%s\n%s\n%s", step.line, r.exitFact(), r.stderr)
			}

		default:
			observe(step, s.run(t, strings.TrimPrefix(command, "! ")))
		}
	}
}

// mockSSH responds to ssh -G. The real client may be missing, and it reads the user's configuration despite $HOME.
const mockSSH = `#!/bin/sh
printf 'user a\nhostname 127.0.0.1\n'
`

func (s *sandbox) addFixtures(t *testing.T) {
	check(t, os.CopyFS(filepath.Join(s.home, "old"), os.DirFS("../../helpers/vaultdata/atomic")))
	check(t, os.CopyFS(filepath.Join(s.home, "lossy"), os.DirFS("../../helpers/vaultdata/restricted")))
	check(t, os.Mkdir(filepath.Join(s.home, "conf"), 0o700))
	check(t, os.WriteFile(filepath.Join(s.bin, "ssh"), []byte(mockSSH), 0o700))

	functionsFile := filepath.Join(s.home, "functions.sh")
	check(t, os.WriteFile(functionsFile, functions, 0o600))
	s.env = append(s.env, "BASH_ENV="+functionsFile)

	identity, err := age.GenerateX25519Identity() //lint:ignore SA1019 released commands take these keys
	check(t, err)
	s.env = append(s.env, "AGE_KEY="+identity.String(), "AGE_RECIPIENT="+identity.Recipient().String())

	bucket := s3test.New(t)
	s.env = append(s.env, bucket.Environ()...)
	s.env = append(s.env, "BUCKET="+bucket.Bucket, "BACKUP_URL="+bucket.URL("backups"))
}

const serverConfig = `
listener "tcp" {
  address         = "%[1]s"
  cluster_address = "%[2]s"
  tls_disable     = true
}
storage "raft" {
  path    = "%[3]s"
  node_id = "node%[4]d"
}
api_addr      = "http://%[1]s"
cluster_addr  = "https://%[2]s"
disable_mlock = true
`

func (s *sandbox) startServer(t *testing.T, number int) (address string) {
	host := freeport.Addr(t)
	config := fmt.Appendf(nil, serverConfig, host, freeport.Addr(t), t.TempDir(), number)
	check(t, os.WriteFile(filepath.Join(s.home, "conf", "server.hcl"), config, 0o600))

	supervisor := cluster.NewSupervisor()
	t.Cleanup(supervisor.Close)

	cmd := exec.Command(filepath.Join(s.bin, "strongroom"), "server", "-config=conf")
	cmd.Dir, cmd.Env = s.home, s.env
	process, err := supervisor.Start(cmd, filepath.Join(t.TempDir(), "log"))
	check(t, err)
	t.Cleanup(process.Kill)

	address = "http://" + host
	poll.Within(t, poll.Timeout, func() error {
		select {
		case <-process.Exited():
			t.Fatal(process.Failure())
		default:
		}

		resp, err := http.Get(address + "/v1/sys/seal-status")
		if err != nil {
			return err
		}
		return resp.Body.Close()
	})

	s.env = append(s.env, "VAULT_ADDR="+address, fmt.Sprint("SERVER_PID=", process.PID()))
	return address
}
