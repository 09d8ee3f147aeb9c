package raftstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing/iotest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

const (
	longestDelay   = 12 * time.Second
	requestTimeout = 5 * time.Second // as on the cluster port
)

var (
	errRefused  = errors.New("connection refused")
	errTimedOut = errors.New("timeout")
)

type simLink struct{ from, to raft.ServerID }

// disturbance is what happens to a percentage of some links' messages.
type disturbance struct {
	links   []simLink
	kind    outcome
	percent int64
	delay   time.Duration // the longest
}

type outcome string

const (
	delivered  outcome = ""
	delayed    outcome = "delayed"
	duplicated outcome = "duplicated" // the copy is late
	refused    outcome = "refused"    // the sender learns it at once
	dropped    outcome = "dropped"
)

// simNetwork delivers a request even after its sender has given up or its receiver has restarted, as a proxy may.
type simNetwork struct {
	sim    *simulation
	closed chan struct{}

	snapshotDelay atomic.Int64 // how long each transfer takes

	mu           sync.Mutex
	disturbances []*disturbance
}

func newSimNetwork(s *simulation) *simNetwork {
	return &simNetwork{sim: s, closed: make(chan struct{})}
}

func (n *simNetwork) close() { close(n.closed) }

func (n *simNetwork) disturb(d *disturbance) (end func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.disturbances = append(n.disturbances, d)

	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.disturbances = slices.DeleteFunc(n.disturbances, func(other *disturbance) bool { return other == d })
	}
}

// outcomeOn decides the outcome of one message. The delay applies to a delayed message, or to a duplicate.
func (n *simNetwork) outcomeOn(link simLink) (outcome, time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()

	for _, d := range n.disturbances {
		if slices.Contains(d.links, link) && n.sim.below(100) < d.percent {
			return d.kind, n.sim.upTo(d.delay)
		}
	}
	return delivered, 0
}

// send calls arrive in another goroutine each time that the message arrives. It returns an error if the link refuses it.
func (n *simNetwork) send(link simLink, arrive func()) error {
	latency := ms + n.sim.upTo(ms)

	switch outcome, delay := n.outcomeOn(link); outcome {
	case delivered:
		time.AfterFunc(latency, arrive)
	case delayed:
		time.AfterFunc(latency+delay, arrive)
	case duplicated:
		time.AfterFunc(latency, arrive)
		time.AfterFunc(latency+delay, arrive)
	case refused:
		time.Sleep(latency)
		return errRefused
	}
	return nil
}

// simTransport is one process's end of the network.
type simTransport struct {
	process   *simProcess
	requests  chan raft.RPC
	heartbeat atomic.Pointer[func(raft.RPC)]
	closed    chan struct{}
	once      sync.Once
}

func newSimTransport(p *simProcess) *simTransport {
	return &simTransport{process: p, requests: make(chan raft.RPC), closed: make(chan struct{})}
}

func (t *simTransport) Consumer() <-chan raft.RPC            { return t.requests }
func (t *simTransport) SetHeartbeatHandler(f func(raft.RPC)) { t.heartbeat.Store(&f) }
func (t *simTransport) LocalAddr() raft.ServerAddress        { return raft.ServerAddress(t.process.id) }
func (t *simTransport) DecodePeer(b []byte) raft.ServerAddress {
	return raft.ServerAddress(b)
}

func (t *simTransport) EncodePeer(_ raft.ServerID, addr raft.ServerAddress) []byte {
	return []byte(addr)
}

func (t *simTransport) Close() error {
	t.once.Do(func() { close(t.closed) })
	return nil
}

// call runs serve on the node id, and returns the first response.
func (t *simTransport) call(id raft.ServerID, serve func(*simProcess) raft.RPCResponse) raft.RPCResponse {
	from, sim := t.process, t.process.sim
	from.pauseRarely()
	if from.crashed.Load() {
		return raft.RPCResponse{Error: errRefused}
	}

	responses := make(chan raft.RPCResponse, 4) // two copies of two responses
	err := sim.network.send(simLink{from.id, id}, func() {
		response := raft.RPCResponse{Error: errRefused}
		if to := sim.nodes[id].running.Load(); to != nil {
			response = serve(to)
			if to.crashed.Load() {
				response = raft.RPCResponse{Error: io.ErrUnexpectedEOF}
			}
		}

		if err := sim.network.send(simLink{id, from.id}, func() { responses <- response }); err != nil {
			responses <- raft.RPCResponse{Error: err}
		}
	})
	if err != nil {
		return raft.RPCResponse{Error: err}
	}

	select {
	case response := <-responses:
		return response
	case <-time.After(requestTimeout):
		return raft.RPCResponse{Error: errTimedOut}
	case <-t.closed:
		return raft.RPCResponse{Error: raft.ErrTransportShutdown}
	}
}

// serve handles a request as raft.NetworkTransport does.
func (t *simTransport) serve(command any, body io.Reader) raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, Reader: body, RespChan: responses}

	if isHeartbeat(command) {
		(*t.heartbeat.Load())(rpc)
	} else {
		select {
		case t.requests <- rpc:
		case <-t.closed:
		}
	}

	select {
	case response := <-responses:
		return response
	case <-t.closed:
		return raft.RPCResponse{Error: raft.ErrTransportShutdown}
	}
}

func isHeartbeat(command any) bool {
	req, ok := command.(*raft.AppendEntriesRequest)
	return ok && req.PrevLogEntry == 0 && len(req.Entries) == 0 && req.LeaderCommitIndex == 0
}

// request sends a copy of req, because Raft reuses it. body may be nil.
func request[Request, Response any](t *simTransport, id raft.ServerID, req Request, resp *Response, body func() io.Reader) error {
	nodes := t.process.sim.nodes
	hasEarlierRelease := nodes[id].isEarlierRelease.Load() || nodes[t.process.id].isEarlierRelease.Load()
	if hasEarlierRelease {
		dropExtensions(&req)
	}

	response := t.call(id, func(to *simProcess) raft.RPCResponse {
		own := req
		if body == nil {
			return to.transport.serve(&own, nil)
		}
		return to.transport.serve(&own, body())
	})
	if response.Error != nil {
		return response.Error
	}

	*resp = *response.Response.(*Response)
	if hasEarlierRelease {
		dropExtensions(resp)
	}
	if appended, ok := any(resp).(*raft.AppendEntriesResponse); ok && nodes[id].omitsFork.Load() {
		appended.Addr = bytes.Replace(appended.Addr, []byte(`"fork"`), []byte(`"ignored"`), 1)
	}
	return nil
}

func (t *simTransport) AppendEntries(id raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if !t.process.crashed.Load() {
		t.process.sim.history.leads(t.process.id, req.Term)
	}

	if len(req.Entries) > 1 && t.process.sim.oneIn(4) { // the cluster port limits a message's size
		req.Entries = req.Entries[:1+t.process.sim.below(int64(len(req.Entries)))]
	}
	return request(t, id, *req, resp, nil)
}

func (t *simTransport) RequestVote(id raft.ServerID, _ raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return request(t, id, *req, resp, nil)
}

func (t *simTransport) RequestPreVote(id raft.ServerID, _ raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return request(t, id, *req, resp, nil)
}

func (t *simTransport) TimeoutNow(id raft.ServerID, _ raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return request(t, id, *req, resp, nil)
}

// InstallSnapshot sometimes interrupts the stream: for a while, for good, or with an error.
func (t *simTransport) InstallSnapshot(id raft.ServerID, _ raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	stream, err := io.ReadAll(data)
	if err != nil {
		return err
	}

	sim := t.process.sim
	body := func() io.Reader {
		if !sim.faulty.Load() || sim.oneIn(2) {
			return io.MultiReader(simGap{sim.network, time.Duration(sim.network.snapshotDelay.Load())}, bytes.NewReader(stream))
		}

		half := sim.below(int64(len(stream)))
		interruption := oneOf(sim.random,
			io.Reader(simGap{sim.network, sim.upTo(longestDelay)}),
			io.Reader(simGap{sim.network, sim.upTo(longestDelay)}),
			io.Reader(simGap{sim.network, time.Hour}),
			iotest.ErrReader(io.ErrUnexpectedEOF),
		)
		sim.history.trace("%s: the snapshot for %s is interrupted", t.process.id, id)
		return io.MultiReader(bytes.NewReader(stream[:half]), interruption, bytes.NewReader(stream[half:]))
	}
	return request(t, id, *req, resp, body)
}

// simGap is an empty reader that takes its time.
type simGap struct {
	network *simNetwork
	length  time.Duration
}

func (g simGap) Read([]byte) (int, error) {
	select {
	case <-time.After(g.length):
	case <-g.network.closed:
	}
	return 0, io.EOF
}

// ReadIndex implements reads.Port.
func (t *simTransport) ReadIndex(ctx context.Context, addr string) (storage.ReadIndex, error) {
	response := t.call(raft.ServerID(addr), func(leader *simProcess) raft.RPCResponse {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()

		index, err := leader.guard.LeaderReadIndex(ctx)
		return raft.RPCResponse{Response: index, Error: err}
	})
	if response.Error != nil {
		return storage.ReadIndex{}, response.Error
	}
	return response.Response.(storage.ReadIndex), nil
}

func (t *simTransport) AppendEntriesPipeline(id raft.ServerID, _ raft.ServerAddress) (raft.AppendPipeline, error) {
	p := &simPipeline{
		requests:  make(chan *simFuture, 1),
		responses: make(chan raft.AppendFuture),
		closed:    make(chan struct{}),
	}
	go p.run(func(f *simFuture) error { return request(t, id, *f.req, f.resp, nil) })
	return p, nil
}

// simPipeline sends its requests in order, and blocks when two have no response.
type simPipeline struct {
	requests  chan *simFuture
	responses chan raft.AppendFuture
	closed    chan struct{}
	once      sync.Once
}

func (p *simPipeline) run(send func(*simFuture) error) {
	for {
		select {
		case f := <-p.requests:
			f.err = send(f)
			select {
			case p.responses <- f:
			case <-p.closed:
			}
		case <-p.closed:
			return
		}
	}
}

func (p *simPipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	f := &simFuture{start: time.Now(), req: req, resp: resp}
	select {
	case p.requests <- f:
		return f, nil
	case <-p.closed:
		return nil, raft.ErrPipelineShutdown
	}
}

func (p *simPipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

func (p *simPipeline) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

// simFuture is complete when the pipeline's consumer gets it.
type simFuture struct {
	start time.Time
	req   *raft.AppendEntriesRequest
	resp  *raft.AppendEntriesResponse
	err   error
}

func (f *simFuture) Error() error                          { return f.err }
func (f *simFuture) Start() time.Time                      { return f.start }
func (f *simFuture) Request() *raft.AppendEntriesRequest   { return f.req }
func (f *simFuture) Response() *raft.AppendEntriesResponse { return f.resp }
