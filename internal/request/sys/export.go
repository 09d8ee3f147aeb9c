package sys

import (
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
)

// ExportInput specifies who can decrypt an export.
type ExportInput struct {
	AgeRecipients []string `param:"age_recipients" help:"age public keys (age1…). Each matching private key can decrypt the export."`
	PGPKeys       []string `param:"pgp_keys" help:"PGP public keys, in base64 or ASCII armor. Each matching private key can decrypt the export."`
	Unencrypted   bool     `param:"unencrypted" help:"Return all data in plaintext."`
}

// exportRoutes declare sys/storage/export for authorization, audit and help. Package httpapi serves the stream.
func exportRoutes() []engine.Route {
	return []engine.Route{{
		Path:     "storage/export",
		Help:     "Export all of the cluster's data. The data is decrypted from storage, and then encrypted to a PGP or age key.",
		Sudo:     true,
		RootOnly: true,
		External: true,
		Fields:   param.Fields[ExportInput](),
		Answers:  engine.Answers{engine.Update: engine.Stream("application/octet-stream")},
		Write:    notStreamed,
	}}
}

// ParseExport parses the body of an export request.
func ParseExport(body []byte) (*ExportInput, error) {
	data, unknown, err := engine.Decode(param.Fields[ExportInput](), body, nil, nil)
	if err != nil {
		return nil, err
	}
	if len(unknown) > 0 {
		return nil, engine.Invalidf("unknown parameter %q: the parameters are age_recipients, pgp_keys and unencrypted", unknown[0])
	}
	return param.Decode[ExportInput](data)
}
