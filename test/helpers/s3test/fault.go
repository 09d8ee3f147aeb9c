package s3test

import (
	"net/http"
	"slices"
	"strings"
	"sync"
)

// Op is a kind of request.
type Op string

// The operations of the stand-in.
const (
	Put          Op = "put" // a whole object or one part
	Get          Op = "get" // also HEAD
	List         Op = "list"
	Delete       Op = "delete"
	Create       Op = "create" // a multipart upload, like the next three
	Complete     Op = "complete"
	Abort        Op = "abort"
	ListUploads  Op = "list-uploads"
	ListVersions Op = "list-versions"
	Other        Op = "other" // ListBuckets, GetBucketLocation and the like, which are denied
)

// Request is a request that the stand-in received.
type Request struct {
	Op     Op
	Key    string
	Header http.Header
}

// Action is how a request fails.
type Action int

// The actions of a Fault.
const (
	Refuse       Action = iota + 1 // respond with Status and Code
	Cut                            // close the connection halfway through the body of a Put or Get; otherwise at once
	Stall                          // like Cut, but keep the connection open and silent until the client leaves or Release
	Block                          // wait for Release and then proceed, even if the client has left
	Corrupt                        // flip one bit in what a Put stores or a Get returns
	Lose                           // acknowledge a Put or Complete, but store nothing
	DropResponse                   // perform the request, then close the connection without a response
)

// Fault makes matching requests fail. The client tries a request three times, so a Times below 3 hides a temporary failure.
type Fault struct {
	Action  Action
	Op      Op     // empty matches all
	Suffix  string // of the key: ".snap" matches snapshots, ".json" their receipts, and "" everything
	Skip    int    // let this many matching requests pass first
	Times   int    // 0 means until Release
	Status  int    // for Refuse; 0 means 403
	Code    string // for Refuse; empty means AccessDenied, or InternalError from status 500
	Message string // for Refuse
}

// Injection is an active Fault.
type Injection struct {
	fault             Fault
	matched           int // guarded by Server.mu
	reached, released chan struct{}
	reach, release    sync.Once
}

// Inject activates a fault. If several match a request, the oldest applies.
func (s *Server) Inject(f Fault) *Injection {
	in := &Injection{fault: f, reached: make(chan struct{}), released: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = append(s.faults, in)
	return in
}

// Reached is closed when the fault first applies to a request.
func (in *Injection) Reached() <-chan struct{} { return in.reached }

// Release removes the fault, and lets blocked requests proceed.
func (in *Injection) Release() { in.release.Do(func() { close(in.released) }) }

// applies counts r, and reports whether it must fail.
func (in *Injection) applies(r Request) bool {
	select {
	case <-in.released:
		return false
	default:
	}
	f := in.fault
	if f.Op != "" && f.Op != r.Op || !strings.HasSuffix(r.Key, f.Suffix) {
		return false
	}
	in.matched++
	return in.matched > f.Skip && (f.Times == 0 || in.matched <= f.Skip+f.Times)
}

// record logs r and returns the injection that applies to it. If none does, the result has no Action.
func (s *Server) record(r Request) *Injection {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, r)
	for _, in := range s.faults {
		if in.applies(r) {
			return in
		}
	}
	return &Injection{reached: make(chan struct{})}
}

func (in *Injection) markReached() { in.reach.Do(func() { close(in.reached) }) }

// interrupt closes the connection. For Stall, it waits first.
func (s *Server) interrupt(in *Injection, r *http.Request) {
	in.markReached()
	if in.fault.Action == Stall {
		select {
		case <-in.released:
		case <-r.Context().Done():
		case <-s.closed:
		}
	}
	panic(http.ErrAbortHandler)
}

func flipBit(content []byte) []byte {
	content = slices.Clone(content)
	if len(content) > 0 {
		content[len(content)/2] ^= 1
	}
	return content
}
