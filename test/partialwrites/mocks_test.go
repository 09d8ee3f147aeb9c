package partialwrites

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/gomodule/redigo/redis"
	"golang.org/x/crypto/bcrypt"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
	"github.com/strongroom/strongroom/test/helpers/oidctest"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// startMocks returns the variables that objects.yaml starts with. Most exist twice, as NAME1 and NAME2.
func startMocks(t *testing.T) map[string]string {
	const plugin = "#!/bin/sh\n"
	bucket := s3test.New(t, s3test.Options{TLS: true, Region: "eu-west-1", SessionToken: "session"})
	v := map[string]string{
		"SECRET":    "secret", // a plugin type, as a path parameter
		"PLUGINS":   t.TempDir(),
		"PLUGINSUM": fmt.Sprintf("%x", sha256.Sum256([]byte(plugin))),
		"REDISPORT": listen(t, serveRedis),
		"S3":        bucket.Endpoint,
		"S3BUCKET":  bucket.Bucket,
		"S3CA":      bucket.CACert,
		"S3ID":      bucket.AccessKeyID,
		"S3KEY":     bucket.SecretAccessKey,
	}

	for _, n := range []string{"1", "2"} {
		v["PORT"+n] = listen(t, func(net.Conn) {})
		v["MOCK"+n] = "127.0.0.1:" + v["PORT"+n]
		v["GITHUB"+n] = githubtest.New(t).URL
		v["HASH"+n] = string(must(bcrypt.GenerateFromPassword([]byte(n), bcrypt.DefaultCost))(t))
		writeFile(t, filepath.Join(v["PLUGINS"], "plugin"+n), plugin)

		provider := oidctest.Start(t)
		v["OIDC"+n] = provider.URL
		v["OIDCCA"] += provider.CA

		dir := t.TempDir()
		if err := cluster.WriteCertificate(dir, "client"+n); err != nil {
			t.Fatal(err)
		}
		v["DIR"+n] = dir
		v["CERT"+n] = string(must(os.ReadFile(filepath.Join(dir, "tls.crt")))(t))
		v["KEY"+n] = string(must(os.ReadFile(filepath.Join(dir, "tls.key")))(t))
	}
	return v
}

func writeFile(t *testing.T, path, content string) {
	if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T, serve func(net.Conn)) (port string) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { listener.Close() })

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer conn.Close()
				serve(conn)
			}()
		}
	}()
	return fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)
}

// serveRedis accepts every command, so that a static role can set its password.
func serveRedis(conn net.Conn) {
	commands := redis.NewConn(conn, 0, 0)
	for {
		if _, err := commands.Receive(); err != nil {
			return
		}
		if _, err := io.WriteString(conn, "$0\r\n\r\n"); err != nil {
			return
		}
	}
}
