package httpapi

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"
	"uuid"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// exchange is one HTTP request with its body read.
type exchange struct {
	w         http.ResponseWriter
	r         *http.Request
	ctx       context.Context // carries the request's deadline
	id        string
	namespace string // from the header, canonicalized
	path      string // below /v1/
	body      []byte
	forwarded bool
	exposed   bool               // the client used a public listener, here or on the node that forwarded the request
	repeated  bool               // an earlier attempt, here or on another node, may have had an effect that is safe to repeat
	resumed   *resumedRevocation // w points here once a failover has interrupted a revocation
	snapshot  gateway.SnapshotRef
	streamed  bool
	guarded   bool           // a token must authorize this request to an openPath
	recorder  statusRecorder // w points here if the request is counted in the history
}

// requestID returns a random UUID. It is not a secret, so it uses the runtime's generator and avoids a system call.
func requestID() string {
	var id uuid.UUID
	binary.BigEndian.PutUint64(id[:], rand.Uint64())
	binary.BigEndian.PutUint64(id[8:], rand.Uint64())
	id[6] = id[6]&0x0f | 0x40 // version 4
	id[8] = id[8]&0x3f | 0x80 // the variant of RFC 9562
	return id.String()
}

// header is a faster r.Header.Get for a name that is already canonical.
func header(r *http.Request, name string) string {
	if values := r.Header[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// isRootPathInNamespace reports whether x sends a root-only path to another namespace. Seal status and the leader are
// available in every namespace, because clients check them first.
func (x *exchange) isRootPathInNamespace() bool {
	return x.namespace != "" && x.path != "sys/seal-status" && x.path != "sys/seal-backend-status" && x.path != "sys/leader"
}

// operations maps HTTP methods to operations. getOperation refines GET.
var operations = map[string]engine.Operation{
	http.MethodGet:    engine.Read,
	http.MethodHead:   engine.Read,
	"LIST":            engine.List,
	"SCAN":            engine.Scan,
	http.MethodPost:   engine.Update,
	http.MethodPut:    engine.Update,
	http.MethodDelete: engine.Delete,
	http.MethodPatch:  engine.Patch,
}

func isWrite(method string) bool { return operations[method] == engine.Update }

func (x *exchange) request() (*gateway.Request, error) {
	op, ok := operations[x.r.Method]
	if !ok {
		return nil, engine.Errorf(engine.Unsupported, "method %s is not supported by this API", x.r.Method)
	}

	var query url.Values
	if x.r.URL.RawQuery != "" {
		query = x.r.URL.Query()
	}
	if op == engine.Read {
		var err error
		op, err = getOperation(query)
		if err != nil {
			return nil, err
		}
	}

	if op == engine.Patch && len(x.body) > 0 {
		if ct := x.r.Header.Get("Content-Type"); !strings.HasPrefix(strings.ToLower(ct), "application/merge-patch+json") {
			return nil, engine.Errorf(engine.MediaType, "PATCH requires Content-Type application/merge-patch+json")
		}
	}

	wrapTTL, err := x.wrapTTL()
	if err != nil {
		return nil, err
	}

	req := &gateway.Request{
		ID:        x.id,
		Operation: op,
		Namespace: x.namespace,
		Path:      x.path,
		Token:     clientToken(x.r),
		Body:      x.body,
		Query:     query,
		Header:    x.r.Header,
		Remote:    x.clientAddress(),
		Peer:      x.peer(),
		WrapTTL:   wrapTTL,
		Snapshot:  x.snapshot,
		Head:      x.r.Method == http.MethodHead,
	}
	if x.exposed {
		req.PublicSource = cluster.Source(req.Remote.Addr())
	}
	return req, nil
}

// getOperation returns the operation of a GET: a read, unless the query has list=true or scan=true.
func getOperation(query url.Values) (engine.Operation, error) {
	for _, op := range []engine.Operation{engine.List, engine.Scan} {
		text := query.Get(string(op))
		if text == "" {
			continue
		}

		asked, err := strconv.ParseBool(text)
		if err != nil {
			return engine.Read, engine.Invalidf("%s=%.20s in the query: the value must be true or false", op, text)
		}
		if asked {
			return op, nil
		}
	}
	return engine.Read, nil
}

func clientToken(r *http.Request) string {
	if t := header(r, "X-Vault-Token"); t != "" {
		return t
	}

	scheme, t, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(t)
	}
	return ""
}

// clientAddress returns the client's address. For a forwarded request, it comes from remoteHeader.
func (x *exchange) clientAddress() netip.AddrPort {
	addr := x.r.RemoteAddr
	if x.forwarded {
		addr = x.r.Header.Get(remoteHeader)
	}
	ap, _ := netip.ParseAddrPort(addr)
	return ap
}

// check validates the namespace header and the path, and sets x.namespace.
func (x *exchange) check() error {
	var err error
	x.namespace, err = namespace.CheckBase(header(x.r, "X-Vault-Namespace"))
	if err != nil {
		return err
	}
	return checkPath(x.path)
}

func checkPath(path string) error {
	isControl := func(r rune) bool { return r < ' ' || r == 0x7f }
	if path == "" || len(path) > 4096 || !utf8.ValidString(path) || strings.ContainsFunc(path, isControl) {
		return engine.Invalidf("the path must be printable UTF-8 and 1 to 4096 bytes long")
	}

	for seg := range strings.SplitSeq(strings.TrimSuffix(path, "/"), "/") {
		if seg == "" || seg == "." || seg == ".." {
			return engine.Invalidf("the path contains an empty, \".\" or \"..\" segment")
		}
	}
	return nil
}
