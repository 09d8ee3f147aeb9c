//go:build integration

package doctor_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// The bucket is also the proxy, so no name is resolved.
func TestConfirmationIsBoundToTheEndpoint(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t).Access
	s := start(t, cluster.Options{Env: []string{"HTTP_PROXY=" + bucket.Endpoint}})
	bucket.Endpoint = "http://nas.test:9000"
	s.backUpTo(bucket)

	s.sh(s.finds(doctor.Backup, doctor.Warning, "backup_location_unconfirmed", "A proxy hides").Fix)
	s.passes(doctor.Backup)

	const update = "vault write sys/storage/raft/snapshot-auto/config/offsite "
	s.sh(update + "aws_s3_endpoint=http://minio.test:9000")
	s.finds(doctor.Backup, doctor.Warning, "backup_location_unconfirmed", "minio.test")
	if out, code := s.run(update + "offsite_endpoint=true"); code == 0 || !strings.Contains(out, "minio.test:9000") {
		t.Errorf("a confirmation of another endpoint: %s", out)
	}
}

func TestRestoreBlockThatCannotDownload(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	var repaired atomic.Bool
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ".snap") && !repaired.Load() {
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			return
		}
		bucket.ServeHTTP(w, r)
	}))
	t.Cleanup(gateway.Close)

	block := bucket.Access
	block.Endpoint = gateway.URL
	s := start(t, cluster.Options{Env: block.Environ(), Config: `restore "aws-s3" { url = "` + bucket.URL("strongroom") + `" }`})
	s.backUpTo(bucket.Access)
	s.finds(doctor.Backup, doctor.Warning, "restore_misconfigured", "no permission")

	repaired.Store(true)
	s.passes(doctor.Backup)
}
