// Package s3test provides S3 servers for tests, on loopback: an in-process stand-in, and real servers from conda-forge.
//
// The stand-in ([New]) checks signatures, enforces the documented rules of Cloudflare R2, and fails on purpose ([Fault]).
// [SeaweedFS], [Garage] and [MinIO] start the real ones. Each has one empty bucket and one access key.
package s3test

import (
	"encoding/pem"
	"io"
	"log"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Access is what a client needs to use a server's bucket.
type Access struct {
	Endpoint, Region, Bucket     string
	AccessKeyID, SecretAccessKey string
	CACert, CACertFile           string // PEM and its file; empty without TLS
}

// Config returns a client configuration that ignores the process's environment.
func (a Access) Config(prefix string) bucket.Config {
	return bucket.Config{
		Bucket: a.Bucket, Prefix: prefix, Endpoint: a.Endpoint, Region: a.Region, ForcePathStyle: true,
		AccessKeyID: a.AccessKeyID, SecretAccessKey: a.SecretAccessKey, CACert: a.CACert, Getenv: Getenv(nil),
	}
}

// URL returns s3://BUCKET/prefix.
func (a Access) URL(prefix string) string { return "s3://" + a.Bucket + "/" + prefix }

// Env returns the AWS_* variables for the bucket. They also disable the metadata service.
func (a Access) Env() map[string]string {
	return map[string]string{
		"AWS_ENDPOINT_URL": a.Endpoint, "AWS_REGION": a.Region, "AWS_CA_BUNDLE": a.CACertFile,
		"AWS_ACCESS_KEY_ID": a.AccessKeyID, "AWS_SECRET_ACCESS_KEY": a.SecretAccessKey, "AWS_EC2_METADATA_DISABLED": "true",
	}
}

// Environ returns Env as NAME=value, for a child process.
func (a Access) Environ() []string {
	var environ []string
	for name, value := range a.Env() {
		environ = append(environ, name+"="+value)
	}
	return environ
}

// Getenv returns a lookup in variables, with the metadata service disabled unless they say otherwise.
func Getenv(variables map[string]string) func(string) string {
	return func(name string) string {
		value, ok := variables[name]
		if !ok && name == "AWS_EC2_METADATA_DISABLED" {
			return "true"
		}
		return value
	}
}

// Options configure the stand-in. The zero value is R2 over plain HTTP.
type Options struct {
	TLS          bool
	Region       string           // behave as Amazon S3 in this region: refuse others, and accept server-side encryption
	ClockOffset  time.Duration    // how far the server's clock is ahead
	Now          func() time.Time // the server's clock, for a client in a synctest bubble; nil means time.Now
	SessionToken string           // require this token
	Versioned    bool             // keep deleted objects behind delete markers; otherwise listing versions is not implemented
	PageSize     int              // entries in a page of a listing; 0 means 1000
}

// Server is the stand-in. It keeps objects in memory, and allows only what a token for one bucket's objects may do.
type Server struct {
	Access
	options Options
	http    *httptest.Server
	closed  chan struct{}
	close   sync.Once

	mu       sync.Mutex
	objects  map[string]object
	versions map[string][]object // deleted objects, oldest first
	uploads  map[string]*upload
	faults   []*Injection
	requests []Request
}

type object struct {
	content  []byte
	etag     string
	modified time.Time
}

// New starts a stand-in that stops with the test. It takes at most one Options.
func New(t testing.TB, options ...Options) *Server {
	t.Helper()
	s := &Server{closed: make(chan struct{}), objects: map[string]object{}, versions: map[string][]object{}, uploads: map[string]*upload{}}
	s.Access = Access{Region: "auto", Bucket: bucketName, AccessKeyID: accessKeyID, SecretAccessKey: secretAccessKey}
	if len(options) > 0 {
		s.options = options[0]
	}
	if s.options.Now == nil {
		s.options.Now = time.Now
	}
	if s.options.Region != "" {
		s.Region = s.options.Region
	}
	s.http = httptest.NewUnstartedServer(s)
	s.http.Config.ErrorLog = log.New(io.Discard, "", 0)
	t.Cleanup(s.Close)
	if s.options.TLS {
		s.http.StartTLS()
		s.CACert = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.http.Certificate().Raw}))
		s.CACertFile = filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(s.CACertFile, []byte(s.CACert), 0o644); err != nil {
			t.Fatal(err)
		}
	} else {
		s.http.Start()
	}
	s.Endpoint = s.http.URL
	return s
}

// The bucket and key of every server. The key has the form that Garage requires.
const (
	bucketName      = "backups"
	accessKeyID     = "GK7e57ab1e7e57ab1e7e57ab1e"
	secretAccessKey = "5ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2"
)

// Close stops the server, so that connections are refused.
func (s *Server) Close() {
	s.close.Do(func() {
		close(s.closed)
		s.http.CloseClientConnections()
		s.http.Close()
	})
}

// Keys returns the keys of all objects, sorted.
func (s *Server) Keys() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.objects))
}

// Object returns a copy of an object's content, or nil if there is none.
func (s *Server) Object(key string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.objects[key].content)
}

// SetObject creates or replaces an object.
func (s *Server) SetObject(key string, content []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[key] = s.newObject(append([]byte{}, content...))
}

// SetModified sets the modification time of an existing object.
func (s *Server) SetModified(key string, modified time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o, ok := s.objects[key]; ok {
		o.modified = modified
		s.objects[key] = o
	}
}

// DeleteObject removes an object.
func (s *Server) DeleteObject(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(key)
}

// Uploads returns the keys of the unfinished multipart uploads, sorted.
func (s *Server) Uploads() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var keys []string
	for _, u := range s.uploads {
		keys = append(keys, u.key)
	}
	slices.Sort(keys)
	return keys
}

// Requests returns all requests so far, including refused ones.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// ReplaceKey revokes the access key, and accepts this one instead.
func (s *Server) ReplaceKey(id, secret string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.AccessKeyID, s.SecretAccessKey = id, secret
}

func (s *Server) now() time.Time { return s.options.Now().Add(s.options.ClockOffset).UTC() }
