package operator

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

// showsSeals reports whether to list the seals. With one healthy seal, the output must match Vault's, because scripts parse it.
func showsSeals(s *sysapi.SealStatus) bool {
	return s.Type == "multiseal" || slices.ContainsFunc(s.Seals, func(h sysapi.SealHealth) bool {
		isMissing := !h.Configured && !h.Healthy
		return h.Pending != "" || h.UnhealthySince != "" || isMissing
	})
}

func sealRows(seals []sysapi.SealHealth) (rows []string) {
	for _, s := range seals {
		key := "Seal " + s.Name
		if s.Name != s.Type {
			key += fmt.Sprintf(" (%s)", s.Type)
		}

		value := "healthy"
		if !s.Healthy {
			value = cmp.Or(s.Problem, "unhealthy")
		}
		if s.UnhealthySince != "" {
			value += " since " + s.UnhealthySince
		}
		if s.Disabled {
			value += ", disabled"
		}
		if s.Pending != "" {
			value += ", pending: " + s.Pending
		}
		rows = append(rows, cli.Row(key, value))
	}
	return rows
}
