package sealconfig

import (
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/tpm"
)

var tpmSeal = sealKind{
	parameters: []parameter{{name: "device"}, {name: "pcrs"}},
	perNode:    true,
	strict:     true,
	open: func(p map[string]string) (seal.Auto, error) {
		s, err := newTPM(p)
		if err != nil {
			return nil, err
		}
		return s, nil
	},
	key: func(p map[string]string) string {
		s, err := newTPM(p)
		if err != nil {
			return "invalid" // open reports the error, so this is never enrolled
		}
		return s.Key()
	},
}

func newTPM(p map[string]string) (*tpm.Seal, error) {
	return tpm.New(tpm.Config{Device: p["device"], PCRs: p["pcrs"]})
}
