package schedule

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func wantOpens(t *testing.T, p Plan, good string, foreign ...string) {
	t.Helper()
	r, err := p.OpenSnapshot(t.Context(), good)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if content, err := io.ReadAll(r); string(content) != "content" || err != nil {
		t.Errorf("%q, %v", content, err)
	}
	for _, url := range foreign {
		if _, err := p.OpenSnapshot(t.Context(), url); !errors.Is(err, ErrForeignURL) {
			t.Errorf("%s: %v", url, err)
		}
	}
}

func TestOpenSnapshotStaysInDirectory(t *testing.T) {
	const name, link = "p-20240101T000000.000Z.snap", "p-20240102T000000.000Z.snap"
	parent := t.TempDir()
	dir := filepath.Join(parent, "snapshots")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, name), []byte("content"), 0o600), os.WriteFile(filepath.Join(dir, "other"), nil, 0o600),
		os.WriteFile(filepath.Join(parent, name), nil, 0o600), os.Symlink("../"+name, filepath.Join(dir, link))); err != nil {
		t.Fatal(err)
	}
	at := "file://" + dir + "/"
	wantOpens(t, Plan{PathPrefix: dir, FilePrefix: "p"}, at+name, "", at, at+"../"+name, at+link, at+"other", "file://"+parent+"/"+name, dir+"/"+name, "s3://backups/"+name)
}

func TestOpenSnapshotStaysUnderPrefix(t *testing.T) {
	b := s3test.New(t)
	for _, key := range []string{"vault/a.snap", "vault/a.txt", "vault2/a.snap", "a.snap"} {
		b.SetObject(key, []byte("content"))
	}
	p := Plan{PathPrefix: "/vault", S3: &S3{Bucket: b.Bucket, Endpoint: b.Endpoint, Region: b.Region, AccessKeyID: b.AccessKeyID, SecretAccessKey: b.SecretAccessKey}}
	wantOpens(t, p, b.URL("vault/a.snap"), "", b.URL("vault/a.txt"), b.URL("vault2/a.snap"), b.URL("a.snap"), b.URL("vault/../a.snap"),
		"s3://other/vault/a.snap", b.Endpoint+"/"+b.Bucket+"/vault/a.snap", "file:///vault/a.snap")
}
