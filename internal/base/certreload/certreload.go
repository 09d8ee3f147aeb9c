// Package certreload loads a listener's certificate from files that may change while it serves. If the files become invalid, the
// last valid certificate stays in use.
package certreload

import (
	"crypto/sha256"
	"crypto/tls"
	"os"
	"sync"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/usertext"
)

// A Reloader has the last valid T, which is a key pair or a whole TLS configuration.
type Reloader[T any] struct {
	load    func() (*T, error)
	files   []string
	current atomic.Pointer[T]

	mu   sync.Mutex
	seen [sha256.Size]byte // of the files at the last Reload, valid or not
}

// New returns a Reloader that has not loaded anything yet. files are those that load reads.
func New[T any](load func() (*T, error), files ...string) *Reloader[T] {
	return &Reloader[T]{load: load, files: files}
}

// KeyPair is New for a certificate and its key.
func KeyPair(certFile, keyFile string) *Reloader[tls.Certificate] {
	load := func() (*tls.Certificate, error) {
		pair, err := usertext.KeyPair(certFile, keyFile)
		return &pair, err
	}
	return New(load, certFile, keyFile)
}

// Current returns the last valid value, or nil. It reads no file.
func (r *Reloader[T]) Current() *T { return r.current.Load() }

// Latest reads the files, and has the signature of a callback in tls.Config. It fails only if they have never been valid.
func (r *Reloader[T]) Latest(*tls.ClientHelloInfo) (*T, error) {
	err := r.update()
	if current := r.Current(); current != nil {
		return current, nil
	}
	return nil, err
}

// Reload reads the files, and returns an error if they are invalid.
func (r *Reloader[T]) Reload() error {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.seen = r.hashFiles()
	return r.update()
}

// Follow reloads if the files have changed since the last Reload, so that invalid files are an error only once. It compares their
// content and not their times, because Kubernetes updates a mounted Secret by swapping a symbolic link.
func (r *Reloader[T]) Follow() (changed bool, err error) {
	r.mu.Lock()
	same := r.seen == r.hashFiles()
	r.mu.Unlock()

	if same {
		return false, nil
	}
	return true, r.Reload()
}

func (r *Reloader[T]) update() error {
	value, err := r.load()
	if err != nil {
		return err
	}
	r.current.Store(value)
	return nil
}

func (r *Reloader[T]) hashFiles() [sha256.Size]byte {
	var sums []byte
	for _, name := range r.files {
		content, _ := os.ReadFile(name) // an unreadable file is hashed as empty, and load reports it
		sum := sha256.Sum256(content)
		clear(content)
		sums = append(sums, sum[:]...)
	}
	return sha256.Sum256(sums)
}
