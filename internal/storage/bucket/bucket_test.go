package bucket_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func open(t *testing.T, c bucket.Config) *bucket.Bucket {
	t.Helper()
	b, err := bucket.Open(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return b
}

func wantError(t *testing.T, err, cause error, text string) {
	t.Helper()
	if !errors.Is(err, cause) || err != nil && !strings.Contains(err.Error(), text) {
		t.Errorf("got %v\nwant %v with %q", err, cause, text)
	}
}

// serve returns the configuration for a server that is not the stand-in.
func serve(t *testing.T, handler http.HandlerFunc) bucket.Config {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return s3test.Access{Endpoint: server.URL, Bucket: "backups", AccessKeyID: "the-key-id", SecretAccessKey: "the-secret"}.Config("")
}

func TestProbeNamesTheCause(t *testing.T) {
	type (
		config  = bucket.Config
		options = s3test.Options
		fault   = s3test.Fault
	)
	replace := func(old, new string) func(*config) {
		return func(c *config) { c.Endpoint = strings.Replace(c.Endpoint, old, new, 1) }
	}
	for name, test := range map[string]struct {
		options options
		change  func(*config)
		fault   fault
		cause   error
		text    string
	}{
		"pasted": {change: func(c *config) {
			c.AccessKeyID, c.SecretAccessKey, c.Prefix, c.Endpoint = "\ufeff"+c.AccessKeyID+"\r\n", c.SecretAccessKey+"\n", "/prod//", c.Endpoint+"/backups\n"
		}},
		"temporary failure": {fault: fault{Action: s3test.Refuse, Status: 503, Times: 2}},
		"key":               {options: options{Region: "eu-west-1"}, change: func(c *config) { c.AccessKeyID = "AKIAOTHER" }, cause: bucket.ErrCredentials, text: "[redacted]"},
		"space in key":      {change: func(c *config) { c.AccessKeyID = "a b" }, cause: bucket.ErrCredentials, text: "contains a space"},
		"token":             {change: func(c *config) { c.SessionToken = "expired-token" }, cause: bucket.ErrCredentials, text: "token [redacted]"},
		"region":            {options: options{Region: "eu-west-1"}, change: func(c *config) { c.Region = "" }, cause: bucket.ErrRegion, text: `set it to "eu-west-1"`},
		"clock":             {options: options{ClockOffset: 90*time.Minute + 30*time.Second}, cause: bucket.ErrClock, text: "clock differs from the object store's clock by 1h30m"},
		"unknown CA":        {options: options{TLS: true}, change: func(c *config) { c.CACert = "" }, cause: bucket.ErrCertificate, text: "configure the issuing CA's certificate"},
		"host name":         {options: options{TLS: true}, change: replace("127.0.0.1", "localhost"), cause: bucket.ErrCertificate, text: "use a host name"},
		"TLS missing":       {change: replace("http:", "https:"), cause: bucket.ErrEndpoint, text: "does not use TLS"},
		"no write":          {fault: fault{Action: s3test.Refuse, Op: s3test.Put}, cause: bucket.ErrPermission, text: "permission to write"},
		"no read":           {fault: fault{Action: s3test.Refuse, Op: s3test.Get}, cause: bucket.ErrPermission, text: "permission to read"},
		"no list":           {fault: fault{Action: s3test.Refuse, Op: s3test.List}, cause: bucket.ErrPermission, text: "permission to list"},
		"failing":           {fault: fault{Action: s3test.Refuse, Status: 500}, cause: bucket.ErrUnavailable, text: "failing"},
		"full":              {fault: fault{Action: s3test.Refuse, Status: 507, Code: "XMinioStorageFull"}, cause: bucket.ErrFull, text: "full"},
		"lost":              {fault: fault{Action: s3test.Lose}, cause: bucket.ErrRefused, text: "just written"},
		"corrupt":           {fault: fault{Action: s3test.Corrupt, Op: s3test.Get}, cause: bucket.ErrRefused, text: "just written"},
		"KMS on R2":         {change: func(c *config) { c.EnableKMS = true }, cause: bucket.ErrRefused, text: "server-side encryption"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := s3test.New(t, test.options)
			c := server.Config("prod")
			if test.change != nil {
				test.change(&c)
			}
			server.Inject(test.fault)
			warnings, err := open(t, c).Probe(t.Context())
			wantError(t, err, test.cause, test.text)
			if len(warnings) > 0 || len(server.Keys()) > 0 {
				t.Errorf("warnings %q, objects %q", warnings, server.Keys())
			}
			for _, r := range server.Requests() {
				if r.Op == s3test.Other || r.Op != s3test.List && !strings.HasPrefix(r.Key, "prod/strongroom-probe-") {
					t.Errorf("sent %s %q", r.Op, r.Key)
				}
			}
		})
	}
}

func TestProbeWarnsIfItCannotDelete(t *testing.T) {
	server := s3test.New(t)
	server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Delete, Code: "ObjectLockedByBucketPolicy"})
	if warnings, err := open(t, server.Config("")).Probe(t.Context()); err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "Object Lock or a bucket lock rule") {
		t.Errorf("got %q, %v", warnings, err)
	}
}

func TestPlainRequestToTLSServer(t *testing.T) {
	resetting := s3test.New(t, s3test.Options{TLS: true}).Config("")
	resetting.Endpoint = strings.Replace(resetting.Endpoint, "https:", "http:", 1)
	responding := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "The plain HTTP request was sent to HTTPS port", http.StatusBadRequest)
	})
	for _, c := range []bucket.Config{resetting, responding} {
		if _, err := open(t, c).Probe(t.Context()); err == nil || !strings.Contains(err.Error(), "requires TLS") {
			t.Errorf("got %v", err)
		}
	}
}

func TestRefusedConnection(t *testing.T) {
	b := open(t, s3test.New(t).Config(""))
	b.SetDialer(func(context.Context, string, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	})
	_, err := b.Probe(t.Context())
	wantError(t, err, bucket.ErrUnavailable, "check the endpoint's address")
}

func TestForeignServer(t *testing.T) {
	for name, test := range map[string]struct {
		status     int
		start, end string
		cause      error
	}{
		"web page":  {200, "<html><body>", "</body></html>", bucket.ErrEndpoint},
		"not found": {404, "<html>", "", bucket.ErrEndpoint},
		"redirect":  {302, "", "", bucket.ErrEndpoint},
		"echo":      {400, "<Error><Code>Odd</Code><Message>the-key-id\n\u202e", "</Message></Error>", bucket.ErrRefused},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := open(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Location", "/elsewhere")
				w.WriteHeader(test.status)
				fmt.Fprint(w, test.start, strings.Repeat("private ", 1000), test.end)
				for i := 0; i < 1000 && r.Context().Err() == nil; i++ {
					if _, err := w.Write(bytes.Repeat([]byte(" "), 1<<20)); err == nil && i == 999 {
						t.Error("the client read a gigabyte")
					}
				}
			}))
			_, err := b.Get(t.Context(), "key")
			errs := []error{err}
			for _, err := range b.List(t.Context(), "") {
				errs = append(errs, err)
			}
			if len(errs) != 2 {
				t.Fatal("the response passed as an empty listing")
			}
			for _, err := range errs {
				wantError(t, err, test.cause, "")
				if text := fmt.Sprint(err); len(text) > 400 || strings.ContainsAny(text, "\n\u202e") || strings.Contains(text, "the-key-id") || name != "echo" && strings.Contains(text, "private") {
					t.Errorf("the error reflects the response: %s", text)
				}
			}
		})
	}
}

func TestCanceledListingIsAnError(t *testing.T) {
	server := s3test.New(t, s3test.Options{PageSize: 1})
	server.SetObject("a", nil)
	server.SetObject("b", nil)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var last error
	for _, last = range open(t, server.Config("")).List(ctx, "") {
		cancel()
	}
	wantError(t, last, context.Canceled, "")
}

func TestStalledConnectionTimesOut(t *testing.T) {
	for _, op := range []s3test.Op{s3test.Put, s3test.Get} {
		t.Run(string(op), func(t *testing.T) {
			t.Parallel()
			server := s3test.New(t)
			server.SetObject("key", []byte("x"))
			server.Inject(s3test.Fault{Action: s3test.Stall})
			c := server.Config("")
			c.StallTimeout = 100 * time.Millisecond
			var err error
			if op == s3test.Put {
				err = open(t, c).Put(t.Context(), "key", strings.NewReader("content"), 7)
			} else {
				_, err = open(t, c).ReadAll(t.Context(), "key", 10)
			}
			wantError(t, err, bucket.ErrUnavailable, "stalled for 100ms")
		})
	}
}

func TestGetResumesOnlyTheSameObject(t *testing.T) {
	server := s3test.New(t)
	b, content := open(t, server.Config("")), bytes.Repeat([]byte("0123456"), 1000)
	server.SetObject("key", content)
	server.Inject(s3test.Fault{Action: s3test.Cut, Times: 6})
	if got, err := b.ReadAll(t.Context(), "key", 1<<20); err != nil || !bytes.Equal(got, content) {
		t.Errorf("read %d bytes, %v", len(got), err)
	}
	server.Inject(s3test.Fault{Action: s3test.Cut, Times: 1})
	r, err := b.Get(t.Context(), "key")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	server.SetObject("key", make([]byte, len(content)))
	_, err = io.ReadAll(r)
	wantError(t, err, bucket.ErrRefused, "changed during the download")
}

func TestMultipartUpload(t *testing.T) {
	server := s3test.New(t)
	b, content := open(t, server.Config("")), bytes.Repeat([]byte("0123456"), 2*bucket.PartSize/7+100)
	put := func() error { return b.Put(t.Context(), "key", bytes.NewReader(content), int64(len(content))) }
	server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put, Times: 1})
	if err := put(); err == nil || len(server.Uploads()) > 0 || len(server.Keys()) > 0 {
		t.Errorf("a refused part: %v, leaving %q", err, server.Uploads())
	}
	server.Inject(s3test.Fault{Action: s3test.Cut, Op: s3test.Put, Skip: 1, Times: 1})
	if err := put(); err != nil || !bytes.Equal(server.Object("key"), content) {
		t.Errorf("a part that was cut once: %v", err)
	}
}

type zeros struct{}

func (zeros) ReadAt(p []byte, _ int64) (int, error) {
	clear(p)
	return len(p), nil
}

func TestPutHoldsNoPartInMemory(t *testing.T) {
	b := open(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, "<Result><Bucket>backups</Bucket><UploadId>1</UploadId></Result>")
	}))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err := b.Put(t.Context(), "key", zeros{}, 3*bucket.PartSize)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err != nil || allocated > bucket.PartSize/2 {
		t.Errorf("allocated %d bytes: %v", allocated, err)
	}
}

func TestServerSideEncryption(t *testing.T) {
	for want, c := range map[string]bucket.Config{
		"AES256 ": {ServerSideEncryption: true}, "aws:kms ": {EnableKMS: true}, "aws:kms alias/key": {EnableKMS: true, KMSKey: "alias/key"},
	} {
		server := s3test.New(t, s3test.Options{Region: "eu-west-1"})
		server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Create})
		config := server.Config("")
		config.ServerSideEncryption, config.EnableKMS, config.KMSKey = c.ServerSideEncryption, c.EnableKMS, c.KMSKey
		b := open(t, config)
		wantError(t, b.Put(t.Context(), "small", zeros{}, 1), nil, "")
		wantError(t, b.Put(t.Context(), "large", zeros{}, bucket.PartSize+1), bucket.ErrPermission, "")
		for _, r := range server.Requests() {
			if got := r.Header.Get("X-Amz-Server-Side-Encryption") + " " + r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"); got != want {
				t.Errorf("%s has %q, want %q", r.Op, got, want)
			}
		}
	}
}

func TestOldVersionIsStreamedInOneRequest(t *testing.T) {
	const size = 9 << 20 // more than the limit for a listing
	b := open(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if resumed := r.Header.Get("Range"); resumed != "" {
			t.Errorf("the download was cut, and resumed with %s", resumed)
		}
		w.Header().Set("ETag", `"e"`)
		http.ServeContent(w, r, "", time.Now(), io.NewSectionReader(zeros{}, 0, size))
	}))

	r, err := b.GetVersion(t.Context(), "a.snap", "1")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()

	if n, err := io.Copy(io.Discard, r); n != size || err != nil {
		t.Errorf("read %d of %d bytes: %v", n, size, err)
	}
}
