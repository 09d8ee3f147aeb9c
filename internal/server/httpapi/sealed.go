package httpapi

import (
	"net/http"
	"strings"
)

// closeIfUnavailable closes the connection after this response if the node is sealed or uninitialized, or can neither write nor
// forward. On HTTP/2, net/http sends GOAWAY instead of the header. A Kubernetes Service picks a pod per connection and includes
// such pods, so a client that kept this connection would never reach a node that works.
//
// Setup requests keep the connection, because the next key share must reach the same node. So does the web UI's poll between shares.
//
// Snapshot uploads keep it too. With the header, net/http resets a rejected upload's connection at once, and the client loses the
// response. Without it, net/http waits briefly before closing.
func (h *Handler) closeIfUnavailable(w http.ResponseWriter, r *http.Request) {
	if h.node.Session() != nil || h.node.Reader() != nil {
		return
	}

	path, isAPI := strings.CutPrefix(r.URL.Path, "/v1/")
	isSetup := path == "sys/init" || path == "sys/unseal" || path == "sys/storage/raft/join"
	isSnapshot := path == snapshotPath || path == snapshotForcePath
	isUpload := isSnapshot && isWrite(r.Method)
	isUIPoll := path == "sys/seal-status" && strings.HasPrefix(r.UserAgent(), "Mozilla/")
	if !isAPI || isSetup || isUpload || isUIPoll {
		return
	}

	if st := h.node.State(); st.Sealed || st.Unavailable {
		w.Header().Set("Connection", "close")
	}
}
