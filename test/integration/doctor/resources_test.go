//go:build integration

package doctor_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

func TestAuditDevicesAndFullDisk(t *testing.T) {
	t.Parallel()
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	must(t, syscall.Mount("tmpfs", dirs[2], "tmpfs", 0, "size=80m"))
	t.Cleanup(func() { must(t, syscall.Unmount(dirs[2], syscall.MNT_DETACH)) })
	s := start(t, cluster.Options{Nodes: 3, Node: func(i int) string {
		return fmt.Sprintf(`audit "file" "main" { file_path = "%s/audit.log" }`, dirs[i])
	}})
	s.passes(doctor.Audit)

	must(t, os.WriteFile(dirs[2]+"/filler", make([]byte, 30<<20), 0o600))
	s.finds(doctor.Resources, doctor.Critical, "disk_space", dirs[2])

	must(t, os.RemoveAll(dirs[1])) // on a standby that serves no request
	s.finds(doctor.Audit, doctor.Critical, "audit_failing", "main/ fails on node vault-1")
	s.affects(doctor.Nodes, doctor.Critical, "audit_failing")
	must(t, os.Mkdir(dirs[1], 0o700))
	s.passes(doctor.Audit)

	must(t, os.RemoveAll(dirs[1]))
	must(t, os.RemoveAll(dirs[0]))
	s.finds(doctor.Audit, doctor.Critical, "audit_failing", "vault-0") // reported by its successor, vault-2

	must(t, os.Truncate(dirs[2]+"/audit.log", 0))
	if err := os.WriteFile(dirs[2]+"/filler", make([]byte, 81<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	s.finds(doctor.Audit, doctor.Critical, "audit_failing", "active node")
	s.finds(doctor.Resources, doctor.Critical, "disk_space", "audit file's disk is full")

	must(t, os.Mkdir(dirs[0], 0o700))
	s.finds(doctor.Resources, doctor.Critical, "disk_space", dirs[2])
}

func TestDevicesThatProveNothing(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Config: `
unsafe_allow_api_audit_creation = true
audit "file" "a" { file_path = "discard" }
audit "file" "b" { file_path = "/dev/null" }`})
	s.finds(doctor.Audit, doctor.Warning, "audit_missing", "vault-0")
	s.sh("vault audit enable socket socket_type=udp address=" + s.node.ClusterAddr)
	s.finds(doctor.Audit, doctor.Unknown, "audit_unconfirmed", "socket/")
}

func TestDatabaseOutage(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	db := pgtest.New(t)
	db.Query(t, "CREATE ROLE app LOGIN")
	s.sh(`export VAULT_NAMESPACE=team; vault namespace create -namespace= team; vault secrets enable database
vault write database/config/db plugin_name=postgresql-database-plugin 'allowed_roles=*' username=postgres password='` + db.Password + `' connection_url='` + db.URL("postgres", "") + `'
vault write database/static-roles/app db_name=db username=app rotation_period=5s
vault write database/roles/r db_name=db creation_statements="CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}'"`)
	lease := s.sh("vault read -namespace=team -field=lease_id database/creds/r")
	s.passes(doctor.Resources)

	db.Stop(t)
	s.run("vault lease revoke -namespace=team " + lease)
	s.finds(doctor.Resources, doctor.Warning, "revocation_failing", "1 lease")
	s.finds(doctor.Resources, doctor.Warning, "rotation_failing", "1 password")
	db.Start(t)
	s.passes(doctor.Resources)
}

func TestListenerCertificate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, cluster.WriteCertificate(dir, "vault"))
	s := start(t, cluster.Options{TLSDir: dir})
	s.passes(doctor.Resources)

	pair, err := tls.LoadX509KeyPair(dir+"/tls.crt", dir+"/tls.key")
	must(t, err)
	cert := pair.Leaf
	cert.NotBefore, cert.NotAfter = time.Now().AddDate(-1, 0, 0), time.Now().Add(time.Hour)
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, cert.PublicKey, pair.PrivateKey)
	must(t, err)
	must(t, os.WriteFile(dir+"/tls.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	s.finds(doctor.Resources, doctor.Warning, "certificate_expiry", "expires at")

	must(t, os.Remove(dir+"/tls.key"))
	s.finds(doctor.Power, doctor.Critical, "tls_files_invalid", "tls.key")
}

func TestFilesThatTheNextStartNeeds(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	s.sh(`printf 'seal "static" {\ncurrent_key_id = "1"\ncurrent_key = "` + strings.Repeat("ab", 32) + `"\n' >>` + s.node.Config)
	s.finds(doctor.Power, doctor.Critical, "config_invalid", "no longer load")
	s.sh(`echo '} audit "file" "a" { file_path = "/missing/audit.log" }' >>` + s.node.Config + "; sed -i /node_id/s/vault-0/other/ " + s.node.Config)
	s.finds(doctor.Power, doctor.Warning, "config_changed", "(audit, seal, storage)")
	s.sh(`echo 'pid_file = "/missing/pid"' >>` + s.node.Config)
	s.finds(doctor.Power, doctor.Warning, "config_changed", "pid_file")
	s.finds(doctor.Power, doctor.Critical, "config_invalid", "no longer load")

	s.sh("find " + s.node.Data + "/raft -type f -delete")
	s.finds(doctor.Power, doctor.Critical, "storage_missing", "vault-0")
	s.node.Kill()
}
