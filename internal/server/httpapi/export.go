package httpapi

import (
	"io"
	"net/http"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/exportfile"
)

const exportPath = "sys/storage/export"

// maxExportBody is the maximum size of an export request in bytes. The body consists mainly of public keys.
const maxExportBody = 1 << 20

// export streams all cluster data, decrypted from storage and encrypted for the recipients in the request. If it fails after the
// response has started, it aborts the connection, so that a partial export does not look complete.
func (h *Handler) export(x *exchange, session node.Session) error {
	if err := requireToken(x, session); err != nil {
		return err
	}

	body, err := io.ReadAll(io.LimitReader(x.r.Body, maxExportBody+1))
	if err != nil || len(body) > maxExportBody {
		return engine.Errorf(engine.TooLarge, "the parameters exceed %d bytes, or were truncated", maxExportBody)
	}
	x.body, err = x.bodyAsJSON(body)
	if err != nil {
		return err
	}

	if err := authorize(x, session); err != nil {
		return withoutRetry(err)
	}

	params, err := sys.ParseExport(x.body)
	if err != nil {
		return err
	}
	recipients, err := exportfile.ParseRecipients(params.AgeRecipients, params.PGPKeys)
	if err != nil {
		return engine.Invalidf("%v", err)
	}
	switch {
	case recipients.IsEmpty() && !params.Unencrypted:
		return engine.Invalidf("an export contains every secret in plaintext: " +
			"set age_recipients or pgp_keys to encrypt the export, or set unencrypted to true")
	case !recipients.IsEmpty() && params.Unencrypted:
		return engine.Invalidf("unencrypted cannot be combined with age_recipients or pgp_keys")
	}

	w := &archiveWriter{to: x.w, kind: "application/octet-stream", name: "vault.export"}
	h.logger.Warn("exporting all cluster data", "request_id", x.id, "unencrypted", recipients.IsEmpty())
	err = h.node.Snapshots.Export(x.ctx, w, recipients)
	if err == nil {
		return nil
	}
	if !w.begun {
		return err
	}

	h.logger.Error("an export was interrupted", "request_id", x.id, "error", err)
	panic(http.ErrAbortHandler)
}
