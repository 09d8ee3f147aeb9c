package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// load is one measurement: every connection sends its requests in turn, each after the answer to the last, for warmup plus length; longer,
// up to patience, until one request a connection and at least fewest were measured: on a busy machine none may begin in a short length.
type load struct {
	addr     string      // host:port
	tls      *tls.Config // nil for plain HTTP
	conns    int
	warmup   time.Duration
	length   time.Duration
	requests func(conn int) [][]byte // whole HTTP/1.1 requests
	signed   *orders                 // nil, or makes the requests instead
	thenRead string                  // if set, the requests are logins, and each counts only after its token has read this path
	cpu      func() (time.Duration, error)

	pause   time.Duration  // before each request
	observe func(interval) // if set, it gets each measured request, in its connection's goroutine
}

// figures are what a load found between the end of its warm-up and its own.
type figures struct {
	Requests int           `json:"requests"`
	All      int           `json:"-"`                        // with those of the warm-up
	Entries  float64       `json:"raft_entries_per_request"` // of all
	Rate     float64       `json:"requests_per_second"`
	P50      time.Duration `json:"p50_ns"`
	P99      time.Duration `json:"p99_ns"`
	CPU      time.Duration `json:"server_cpu_per_request_ns"` // user and system time of all server processes, of all
}

// What bounds the wait for figures that say something.
const (
	patience = time.Minute
	fewest   = 32
)

// The phases of a load; workers look at them before each request.
const (
	warming int32 = iota
	measuring
	over
)

// run sends the load and measures. Any answer but 2xx ends it with an error that shows the answer.
func (l load) run(ctx context.Context) (figures, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var phase atomic.Int32
	latencies, sent := make([][]time.Duration, l.conns), make([]int, l.conns)
	// CPU is of all requests, whole: were it of a part of the run, requests that lie across its ends, which are most where each waits
	// for a disk, would be charged to others.
	cpu, err := l.cpu()
	if err != nil {
		return figures{}, err
	}
	var measured atomic.Int64
	enough := make(chan struct{}) // closed at the measured request that makes a figure
	answered := func() {
		if measured.Add(1) == int64(max(l.conns, fewest)) {
			close(enough)
		}
	}
	var done sync.WaitGroup
	for i := range l.conns {
		done.Go(func() {
			var err error
			if latencies[i], sent[i], err = l.worker(ctx, i, &phase, answered); err != nil {
				cancel(err)
			}
		})
	}
	wait := func(d time.Duration) {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	wait(l.warmup)
	start := time.Now()
	phase.Store(measuring)
	wait(l.length)
	select {
	case <-enough:
	case <-time.After(patience):
	case <-ctx.Done():
	}
	phase.Store(over)
	elapsed := time.Since(start)
	done.Wait()
	cpuAfter, err := l.cpu()
	if err != nil {
		cancel(err)
	}
	if err := context.Cause(ctx); err != nil {
		return figures{}, err
	}
	all := slices.Concat(latencies...)
	if len(all) == 0 {
		return figures{}, errors.New("no request was answered in time")
	}
	slices.Sort(all)
	total := 0
	for _, n := range sent {
		total += n
	}
	return figures{
		All:      total,
		Requests: len(all), Rate: float64(len(all)) / elapsed.Seconds(),
		P50: all[len(all)/2], P99: all[len(all)*99/100], CPU: (cpuAfter - cpu) / time.Duration(total),
	}, nil
}

// worker is one connection. It speaks just enough HTTP/1.1 to cost little beside the server it measures.
func (l load) worker(ctx context.Context, i int, phase *atomic.Int32, answered func()) (found []time.Duration, sent int, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", l.addr)
	if err != nil {
		return nil, 0, err
	}
	if l.tls != nil {
		conn = tls.Client(conn, l.tls)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	r := bufio.NewReaderSize(conn, 16<<10)
	ask := func(request []byte) (nonce string, body []byte, err error) {
		if _, err := conn.Write(request); err != nil {
			return "", nil, err
		}
		return readResponse(r)
	}
	var requests [][]byte
	nonce := ""
	if l.signed == nil {
		requests = l.requests(i)
	} else if nonce, _, err = ask(l.signed.askNonce(l.addr)); err != nil {
		return nil, 0, err
	}
	for ; phase.Load() != over; sent++ {
		var request []byte
		if l.signed == nil {
			request = requests[sent%len(requests)]
		} else if request, err = l.signed.request(l.addr, nonce); err != nil {
			return nil, sent, err
		}
		time.Sleep(l.pause)
		measured := phase.Load() == measuring
		start := time.Now()
		var body []byte
		if nonce, body, err = ask(request); err == nil && l.thenRead != "" {
			_, _, err = ask(rawRequest(http.MethodGet, l.addr, l.thenRead, clientToken(body), nil))
		}
		if err != nil {
			return nil, sent, err
		}
		if !measured {
			continue
		}

		end := time.Now()
		found = append(found, end.Sub(start))
		if l.observe != nil {
			l.observe(interval{start, end})
		}
		answered()
	}
	return found, sent, nil
}

// clientToken finds the token in the response to a login. Decoding the JSON would take CPU time from the servers.
func clientToken(response []byte) string {
	_, rest, _ := bytes.Cut(response, []byte(`"client_token":"`))
	token, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(token)
}

// readResponse reads an HTTP/1.1 response that has a Content-Length or status 204. It returns the nonce for the next signed
// request, and the body if it fits into r's buffer. The body is valid until the next read.
func readResponse(r *bufio.Reader) (nonce string, body []byte, err error) {
	status, err := r.ReadSlice('\n')
	if err != nil {
		return "", nil, err
	}
	if len(status) < 12 {
		return "", nil, fmt.Errorf("not HTTP: %q", status)
	}
	ok, empty := status[9] == '2', string(status[9:12]) == "204"
	code := string(status[9:12])
	length := -1
	for {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return "", nil, err
		}
		if line = bytes.TrimRight(line, "\r\n"); len(line) == 0 {
			break
		}
		name, value, _ := bytes.Cut(line, []byte(": "))
		if bytes.EqualFold(name, []byte("Content-Length")) {
			if length, err = strconv.Atoi(string(value)); err != nil {
				return "", nil, err
			}
		}
		if bytes.EqualFold(name, []byte("Replay-Nonce")) {
			nonce = string(value)
		}
	}
	switch {
	case empty:
		return nonce, nil, nil
	case length < 0:
		return "", nil, fmt.Errorf("status %s without a Content-Length", code)
	case !ok:
		body := make([]byte, min(length, 500))
		_, err := io.ReadFull(r, body)
		return "", nil, errors.Join(fmt.Errorf("status %s: %s", code, body), err)
	}
	if length <= r.Size() {
		body, _ = r.Peek(length) // Discard reports a short body
	}
	_, err = r.Discard(length)
	return nonce, body, err
}

// contentType is that of requests to path: ACME signs its messages.
func contentType(path string) string {
	if strings.HasPrefix(path, acmePath) {
		return "application/jose+json"
	}
	return "application/json"
}

// rawRequest is a request as it goes over the wire.
func rawRequest(method, addr, path, token string, body []byte) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s /v1/%s HTTP/1.1\r\nHost: %s\r\nX-Vault-Request: true\r\n", method, path, addr)
	if token != "" {
		fmt.Fprintf(&b, "X-Vault-Token: %s\r\n", token)
	}
	if method != http.MethodGet {
		fmt.Fprintf(&b, "Content-Type: %s\r\nContent-Length: %d\r\n", contentType(path), len(body))
	}
	b.WriteString("\r\n")
	b.Write(body)
	return b.Bytes()
}
