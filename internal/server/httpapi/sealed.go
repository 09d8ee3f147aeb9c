package httpapi

import (
	"net/http"
	"strings"
)

// closeIfSealed ends the client's connection after this response if the node is sealed or not initialized. On HTTP/2,
// net/http sends GOAWAY instead of the header. A Kubernetes Service picks a pod for each connection and lists sealed
// pods too, so a client that kept this connection would never reach an unsealed node.
//
// Requests that set up this node keep the connection: the next key share must reach the same node.
// So does the web UI's poll between two shares.
//
// So does the upload of a snapshot. With the header, net/http resets the connection of a refused upload at once,
// and the client loses the response. Without it, net/http waits a moment before it closes the connection.
func (h *Handler) closeIfSealed(w http.ResponseWriter, r *http.Request) {
	if h.node.Session() != nil || h.node.Reader() != nil {
		return
	}
	switch path, api := strings.CutPrefix(r.URL.Path, "/v1/"); {
	case !api, path == "sys/init", path == "sys/unseal", path == "sys/storage/raft/join":
	case (path == snapshotPath || path == snapshotForcePath) && isWrite(r.Method):
	case path == "sys/seal-status" && strings.HasPrefix(r.UserAgent(), "Mozilla/"):
	case h.node.State().Sealed:
		w.Header().Set("Connection", "close")
	}
}
