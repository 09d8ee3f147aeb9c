//go:build services

package s3test_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// The client and the catalog behave the same on the stand-in and on three real servers.
func TestContract(t *testing.T) {
	for name, start := range map[string]func(testing.TB) s3test.Access{
		"stand-in":  func(t testing.TB) s3test.Access { return s3test.New(t, s3test.Options{TLS: true, PageSize: 3}).Access },
		"SeaweedFS": s3test.SeaweedFS, "Garage": s3test.Garage, "MinIO": s3test.MinIO,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			access := start(t)
			t.Run("probe", func(t *testing.T) { testProbe(t, access, name == "SeaweedFS") })
			t.Run("snapshots", func(t *testing.T) { testSnapshots(t, access) })
			t.Run("abort", func(t *testing.T) { testAbort(t, access) })
			if name == "MinIO" {
				t.Run("least permissions", func(t *testing.T) { testLeastPermissions(t, access) })
				t.Run("delete markers", func(t *testing.T) { testDeleteMarkers(t, access) })
			}
		})
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func testProbe(t *testing.T, access s3test.Access, seaweed bool) {
	for name, test := range map[string]struct {
		change func(*bucket.Config)
		want   error
	}{
		"correct": {func(*bucket.Config) {}, nil},
		"key ID":  {func(c *bucket.Config) { c.AccessKeyID = "GK000000000000000000000000" }, bucket.ErrCredentials},
		"secret":  {func(c *bucket.Config) { c.SecretAccessKey += "0" }, bucket.ErrCredentials},
		"bucket":  {func(c *bucket.Config) { c.Bucket = "misspelled" }, bucket.ErrNoBucket},
		"region":  {func(c *bucket.Config) { c.Region = "ap-south-1" }, bucket.ErrRegion},
	} {
		if name == "region" && seaweed {
			test.want = nil // it accepts any region
		}
		if name == "bucket" && seaweed {
			test.want = bucket.ErrPermission // it does not tell a limited key which buckets exist
		}
		config := access.Config("probe")
		test.change(&config)
		b := must(bucket.Open(config))
		defer b.Close()
		warnings, err := b.Probe(t.Context())
		if _, selectErr := must(offsite.Open(config)).Select(t.Context(), offsite.Query{}); errors.Is(selectErr, offsite.ErrEmpty) != (test.want == nil) {
			t.Errorf("%s: Select returned %v", name, selectErr)
		}
		if !errors.Is(err, test.want) || len(warnings) > 0 || err != nil && strings.Contains(err.Error(), config.AccessKeyID) {
			t.Errorf("%s: got %v and %q, want %v", name, err, warnings, test.want)
		}
	}
}

// testLeastPermissions uses temporary credentials with the policy that the manual recommends.
func testLeastPermissions(t *testing.T, access s3test.Access) {
	for actions, wantWarnings := range map[string]int{`"s3:PutObject","s3:GetObject","s3:DeleteObject"`: 0, `"s3:PutObject","s3:GetObject"`: 1} {
		policy := `{"Version":"2012-10-17","Statement":[
{"Effect":"Allow","Action":["s3:ListBucket"],"Resource":["arn:aws:s3:::backups"],"Condition":{"StringLike":{"s3:prefix":["narrow/*"]}}},
{"Effect":"Allow","Action":[` + actions + `],"Resource":["arn:aws:s3:::backups/narrow/*"]}]}`
		key := must(must(credentials.NewSTSAssumeRole(access.Endpoint, credentials.STSAssumeRoleOptions{
			AccessKey: access.AccessKeyID, SecretKey: access.SecretAccessKey, Location: access.Region, Policy: policy,
		})).GetWithContext(nil))
		config := access.Config("narrow")
		config.AccessKeyID, config.SecretAccessKey, config.SessionToken = key.AccessKeyID, key.SecretAccessKey, key.SessionToken
		if warnings, err := must(bucket.Open(config)).Probe(t.Context()); err != nil || len(warnings) != wantWarnings {
			t.Errorf("%s: got %q, %v", actions, warnings, err)
		}
		if _, err := must(offsite.Open(config)).Select(t.Context(), offsite.Query{}); !errors.Is(err, offsite.ErrEmpty) {
			t.Errorf("%s: Select returned %v", actions, err)
		}
		config.Prefix = "elsewhere"
		if _, err := must(bucket.Open(config)).Probe(t.Context()); !errors.Is(err, bucket.ErrPermission) {
			t.Errorf("another prefix: %v", err)
		}
	}
}

func testSnapshots(t *testing.T, access s3test.Access) {
	const prefix = "prod/ü +&%41=x"
	ctx := t.Context()
	catalog, parent, sibling := must(offsite.Open(access.Config(prefix))), must(offsite.Open(access.Config("prod"))), must(offsite.Open(access.Config("pro")))
	writer := offsite.Writer{ClusterID: "cluster", ID: offsite.NewWriterID(), Schedule: "daily"}
	content := make([]byte, bucket.PartSize+12345)
	rand.NewChaCha8([32]byte{}).Read(content)
	for i, size := range []int{1000, len(content)} {
		must(catalog.Upload(ctx, offsite.Upload{File: bytes.NewReader(content), Size: int64(size), Writer: writer, FilePrefix: "vault-snapshot", Created: time.Now(), Index: uint64(i)}))
	}
	if _, err := sibling.Select(ctx, offsite.Query{}); !errors.Is(err, offsite.ErrEmpty) {
		t.Errorf("a prefix of the prefix: %v", err)
	}
	if _, err := parent.Select(ctx, offsite.Query{}); !errors.Is(err, offsite.ErrNoMatch) || !strings.Contains(err.Error(), catalog.URL()) {
		t.Errorf("the parent: %v", err)
	}
	newest := must(catalog.Select(ctx, offsite.Query{}))
	var downloaded bytes.Buffer
	if err := catalog.Download(ctx, newest, &downloaded, nil); err != nil || !bytes.Equal(downloaded.Bytes(), content) {
		t.Errorf("downloaded %d bytes: %v", downloaded.Len(), err)
	}
	if !bytes.Equal(rcloneCat(t, access, newest.Key), content) {
		t.Error("rclone downloads something else")
	}
	listing := must(catalog.List(ctx))
	if err := catalog.Clean(ctx, writer, listing); err != nil || len(listing.Own(writer)) != 2 {
		t.Errorf("listed %+v: %v", listing, err)
	}
	for _, s := range slices.Concat(listing.Snapshots, listing.Snapshots[:1]) {
		if err := catalog.Delete(ctx, s); err != nil {
			t.Error(err)
		}
	}
	if _, err := parent.Select(ctx, offsite.Query{}); !errors.Is(err, offsite.ErrEmpty) {
		t.Errorf("after deleting everything: %v", err)
	}
}

// testDeleteMarkers turns on versioning, so it must run last.
func testDeleteMarkers(t *testing.T, access s3test.Access) {
	ctx := t.Context()
	client := must(minio.New(strings.TrimPrefix(access.Endpoint, "http://"), &minio.Options{Creds: credentials.NewStaticV4(access.AccessKeyID, access.SecretAccessKey, ""), Region: access.Region}))
	if err := client.EnableVersioning(ctx, access.Bucket); err != nil {
		t.Fatal(err)
	}
	catalog := must(offsite.Open(access.Config("versioned/ü +")))
	var urls []string
	for i, content := range []string{"older", "newer"} {
		s := must(catalog.Upload(ctx, offsite.Upload{File: strings.NewReader(content), Size: 5, Writer: offsite.Writer{ClusterID: "c", ID: "w"}, FilePrefix: "p", Created: time.Now(), Index: uint64(i)}))
		if err := errors.Join(catalog.Delete(ctx, s), catalog.Delete(ctx, s)); err != nil {
			t.Fatal(err)
		}
		urls = append(urls, s.URL)
	}
	for want, s := range map[string]offsite.Snapshot{"newer": must(catalog.Select(ctx, offsite.Query{})), "older": must(catalog.Find(ctx, urls[0]))} {
		var got strings.Builder
		if err := catalog.Download(ctx, s, &got, nil); err != nil || got.String() != want || s.Receipt == nil || !s.Deleted() {
			t.Errorf("got %q of %+v, want %q: %v", &got, s, want, err)
		}
	}
	if _, err := must(offsite.Open(access.Config("versioned"))).Select(ctx, offsite.Query{}); !errors.Is(err, offsite.ErrNoMatch) {
		t.Errorf("the parent: %v", err)
	}

	// A listing can start after a key that does not exist.
	b := must(bucket.Open(access.Config("versioned/ü +")))
	between := strings.TrimPrefix(urls[0], b.URL("")) + "z"
	var listed []string
	for object, err := range b.ListDeletedAfter(ctx, b.Prefix(), between) {
		listed = append(listed, b.URL(must(object, err).Key))
	}
	if !slices.Equal(listed, []string{urls[1], urls[1] + ".json"}) {
		t.Errorf("after %s: %q", between, listed)
	}
}

func rcloneCat(t *testing.T, access s3test.Access, key string) []byte {
	cmd := exec.CommandContext(t.Context(), s3test.Binary(t, "rclone"), "cat", "--retries=1", "--low-level-retries=1", "test:"+access.Bucket+"/"+key)
	cmd.Env = []string{
		"HOME=" + t.TempDir(), "AWS_EC2_METADATA_DISABLED=true", "RCLONE_CA_CERT=" + access.CACertFile,
		"RCLONE_CONFIG_TEST_TYPE=s3", "RCLONE_CONFIG_TEST_LIST_VERSION=2", "RCLONE_CONFIG_TEST_PROVIDER=Other", "RCLONE_CONFIG_TEST_ENDPOINT=" + access.Endpoint, "RCLONE_CONFIG_TEST_REGION=" + access.Region,
		"RCLONE_CONFIG_TEST_ACCESS_KEY_ID=" + access.AccessKeyID, "RCLONE_CONFIG_TEST_SECRET_ACCESS_KEY=" + access.SecretAccessKey,
	}
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Errorf("rclone: %v\n%s", err, &stderr)
	}
	return out
}

// pausedFile calls pause at its first read, which comes after the multipart upload was created.
type pausedFile struct {
	pause  func()
	paused atomic.Bool
}

func (f *pausedFile) ReadAt([]byte, int64) (int, error) {
	if !f.paused.Swap(true) {
		f.pause()
	}
	return 0, io.ErrUnexpectedEOF
}

func testAbort(t *testing.T, access s3test.Access) {
	b := must(bucket.Open(access.Config("")))
	defer b.Close()
	unfinished := func(abort bool) (keys []string) {
		if err := b.AbortUploads(t.Context(), func(key string) bool { keys = append(keys, key); return abort }); err != nil {
			t.Error(err)
		}
		return keys
	}
	for _, byPut := range []bool{true, false} {
		ctx, cancel := context.WithCancel(t.Context())
		err := b.Put(ctx, "large ü", &pausedFile{pause: func() {
			defer cancel()
			if keys := unfinished(!byPut); !slices.Equal(keys, []string{"large ü"}) {
				t.Errorf("unfinished uploads: %q", keys)
			}
			if !byPut && len(unfinished(false)) > 0 {
				t.Error("AbortUploads left the upload")
			}
		}}, 2*bucket.PartSize)
		if keys := unfinished(false); err == nil || len(keys) > 0 {
			t.Errorf("a failed Put returned %v and left %q", err, keys)
		}
	}
}
