package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/vault/sdk/logical"
)

// event is a line of the file "events". test/integration/plugins declares the same fields.
type event struct {
	Kind            string
	PID             int
	Operation, Path string            `json:",omitempty"`
	User            string            `json:",omitempty"`
	Env             []string          `json:",omitempty"`
	Config          map[string]string `json:",omitempty"`
	Request         *logical.Request  `json:",omitempty"`
}

func record(e event) {
	e.PID = os.Getpid()
	line, err := json.Marshal(e)
	check(err)
	file, err := os.OpenFile(filepath.Join(*dir, "events"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	check(err)
	defer file.Close()
	_, err = file.Write(append(line, '\n'))
	check(err)
}

func recordRequest(req *logical.Request) {
	record(event{Kind: "request", Operation: string(req.Operation), Path: req.Path, Request: req})
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// fault is the content of the file "fault".
type fault struct {
	Operation string
	Call      int  // 1 is the request's first storage call
	After     bool // strike after the call has returned
	Wait      bool // wait for the file "release" instead of exiting
}

// takeFault returns the fault for req, if there is one. A fault applies to one request only.
func takeFault(req *logical.Request) *fault {
	path := filepath.Join(*dir, "fault")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	var f fault
	check(json.Unmarshal(text, &f))
	if f.Operation != string(req.Operation) || os.Remove(path) != nil {
		return nil
	}
	return &f
}

func (f *fault) strike() {
	record(event{Kind: "fault", Operation: f.Operation})
	if !f.Wait {
		os.Exit(3)
	}
	for deadline := time.Now().Add(5 * time.Minute); os.Remove(filepath.Join(*dir, "release")) != nil; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			panic("the test never released the call")
		}
	}
}

type faultyStorage struct {
	logical.Storage
	fault *fault
	calls int
}

// count counts a storage call. Call the result when the storage call has returned.
func (s *faultyStorage) count() (after func()) {
	if s.calls++; s.calls == s.fault.Call {
		if s.fault.After {
			return s.fault.strike
		}
		s.fault.strike()
	}
	return func() {}
}

func (s *faultyStorage) Get(ctx context.Context, key string) (*logical.StorageEntry, error) {
	defer s.count()()
	return s.Storage.Get(ctx, key)
}

func (s *faultyStorage) List(ctx context.Context, prefix string) ([]string, error) {
	defer s.count()()
	return s.Storage.List(ctx, prefix)
}

func (s *faultyStorage) Put(ctx context.Context, entry *logical.StorageEntry) error {
	defer s.count()()
	return s.Storage.Put(ctx, entry)
}

func (s *faultyStorage) Delete(ctx context.Context, key string) error {
	defer s.count()()
	return s.Storage.Delete(ctx, key)
}
