package totp

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// algorithms lists the hash algorithms. The old server stores an algorithm as an index into this list.
var algorithms = []string{"SHA1", "SHA256", "SHA512"}

// Import implements mountimport.Importer.
func (backend) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	return mountimport.EachRecord(ctx, from, "key/", func(name string, r mountimport.Record) error {
		var algorithm, period int
		algorithmErr := json.Unmarshal(r["algorithm"], &algorithm)
		periodErr := json.Unmarshal(r["period"], &period)
		knownAlgorithm := algorithmErr == nil && algorithm >= 0 && algorithm < len(algorithms)
		if !knownAlgorithm || periodErr != nil {
			into.ReportLoss("keys/"+name, "the key's algorithm or period is not supported")
			return nil
		}

		r.Set("algorithm", algorithms[algorithm])
		r.Set("period", fmt.Sprint(period, "s"))
		return into.Write(ctx, "keys/"+name, r)
	})
}
