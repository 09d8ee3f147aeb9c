package bucket_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestAddressAndRegion(t *testing.T) {
	const r2 = "0123abcd.r2.cloudflarestorage.com"
	type env = map[string]string
	for i, test := range []struct {
		config          bucket.Config
		env             env
		address, region string
	}{
		{bucket.Config{}, nil, "backups.s3.us-east-1.amazonaws.com:443", "us-east-1"},
		{bucket.Config{ForcePathStyle: true}, env{"AWS_DEFAULT_REGION": "eu-west-1"}, "s3.eu-west-1.amazonaws.com:443", "eu-west-1"},
		{bucket.Config{}, env{"AWS_REGION": "eu-west-2\n", "AWS_DEFAULT_REGION": "eu-west-1"}, "backups.s3.eu-west-2.amazonaws.com:443", "eu-west-2"},
		{bucket.Config{Endpoint: "https://backups.s3.eu-west-3.amazonaws.com"}, nil, "backups.s3.eu-west-3.amazonaws.com:443", "eu-west-3"},
		{bucket.Config{Endpoint: "https://" + r2 + "/backups"}, env{"AWS_REGION": "eu-west-1"}, r2 + ":443", "auto"},
		{bucket.Config{}, env{"AWS_ENDPOINT_URL_S3": r2 + "/\r\n", "AWS_ENDPOINT_URL": "other.example"}, r2 + ":443", "auto"},
		{bucket.Config{}, env{"AWS_ENDPOINTS": "https://" + r2}, r2 + ":443", "auto"},
		{bucket.Config{Endpoint: "s3.us-west-004.backblazeb2.com"}, env{"AWS_ENDPOINT_URL": "other.example"}, "s3.us-west-004.backblazeb2.com:443", "us-west-004"},
		{bucket.Config{Endpoint: "garage.example", DisableTLS: true, Region: "garage"}, env{"AWS_REGION": "x"}, "garage.example:80", "garage"},
		{bucket.Config{Endpoint: "HTTPS://Minio.example", DisableTLS: true}, nil, "minio.example:443", "us-east-1"},
		{bucket.Config{Endpoint: "[::1]:9000"}, nil, "[::1]:9000", "us-east-1"},
	} {
		c := test.config
		c.Bucket, c.AccessKeyID, c.SecretAccessKey, c.Getenv = "backups", "id", "secret", s3test.Getenv(test.env)
		c, err := bucket.FromEnv(c)
		if err != nil {
			t.Fatal(err)
		}
		b, dialed := open(t, c), make(chan string, 3)
		ctx, cancel := context.WithCancel(t.Context())
		b.SetDialer(func(_ context.Context, _, address string) (net.Conn, error) {
			dialed <- address
			cancel()
			return nil, errors.New("no network")
		})
		if _, err := b.Get(ctx, "key"); !errors.Is(err, context.Canceled) {
			t.Fatalf("%d: %v", i, err)
		}
		if address := <-dialed; address != test.address || b.Region() != test.region {
			t.Errorf("%d: got %s in %s, want %s in %s", i, address, b.Region(), test.address, test.region)
		}
	}
}

func TestOpenRefuses(t *testing.T) {
	const secret = "hunter2hunter2"
	for _, test := range []struct {
		config bucket.Config
		want   string
	}{
		{bucket.Config{Bucket: "s3://backups"}, "bucket name is invalid"},
		{bucket.Config{Prefix: "a/../b"}, "segments"},
		{bucket.Config{Prefix: "a\nb"}, "control characters"},
		{bucket.Config{Endpoint: "https://id:" + secret + "@host.example"}, "must have the form"},
		{bucket.Config{Endpoint: "s3://backups"}, "must have the form"},
		{bucket.Config{Endpoint: "https://host.example/other"}, "path must be empty or the bucket's name"},
		{bucket.Config{Region: "EU (Ireland)"}, "region is invalid"},
		{bucket.Config{SecretAccessKey: secret}, "incomplete"},
		{bucket.Config{SessionToken: secret}, "incomplete"},
		{bucket.Config{EnableKMS: true, ServerSideEncryption: true}, "cannot both"},
		{bucket.Config{KMSKey: "alias/key"}, "needs aws_s3_enable_kms"},
		{bucket.Config{CACert: "/etc/ca.pem"}, "CA certificate"},
	} {
		if test.config.Bucket == "" {
			test.config.Bucket = "backups"
		}
		_, err := bucket.Open(test.config)
		if text := fmt.Sprintf("%v %+v %#v", err, test.config, test.config); err == nil || !strings.Contains(text, test.want) || strings.Contains(text, secret) {
			t.Errorf("got %s, want %q", text, test.want)
		}
	}
}

func TestParseURL(t *testing.T) {
	for url, want := range map[string]string{
		"s3://backups": "s3://backups/", "S3://backups//a//b/\n": "s3://backups/a/b", "s3://backups/a%20b?c#d.snap": "s3://backups/a%20b?c#d.snap",
		"s3://": "", "backups/a": "", "https://host/backups": "", "s3://backups@auto/a": "", "s3://host:9000/backups": "", "s3://backups/..": "",
	} {
		if c, err := bucket.ParseURL(url); (err != nil) != (want == "") || err == nil && fmt.Sprint(c) != want {
			t.Errorf("%q: got %v, %v", url, c, err)
		}
	}
}

func FuzzParseURL(f *testing.F) {
	f.Add("s3://backups//a/b/", "https://host.example:9000/backups")
	f.Fuzz(func(t *testing.T, url, endpoint string) {
		c, err := bucket.ParseURL(url)
		if err != nil {
			return
		}
		if again, err := bucket.ParseURL(fmt.Sprint(c)); err != nil || again.Bucket != c.Bucket || again.Prefix != c.Prefix {
			t.Errorf("%q is %q, and then %q: %v", url, c.Prefix, again.Prefix, err)
		}
		c.Endpoint = endpoint
		bucket.Open(c) // sends no request
	})
}
