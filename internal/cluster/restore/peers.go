package restore

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/engine"
)

// survey is what the nodes of retry_join report.
type survey struct {
	empty    int      // different nodes without data, this one included
	withData []string // addresses
	unknown  []string // addresses, each with its error
}

func (r *Restorer) survey(ctx context.Context) survey {
	var s survey
	empty := map[string]bool{r.id: true}
	for _, peer := range r.config.Joiner.Survey(ctx) {
		switch {
		case peer.Initialized:
			s.withData = append(s.withData, peer.Address)
		case peer.Err != nil:
			s.unknown = append(s.unknown, fmt.Sprintf("%s: %v", peer.Address, peer.Err))
		default:
			empty[peer.EmptyID] = true
		}
	}
	s.empty = len(empty)
	return s
}

// checkNoData refuses to found a second cluster beside a node that is known to have data.
func (s survey) checkNoData() error {
	if len(s.withData) == 0 {
		return nil
	}
	return engine.Invalidf("the node at %s is initialized, and a restore here would start a second cluster; nothing was changed. "+
		"Unseal that cluster, and this node joins it. To give its data up, delete the data of every node and restart them", strings.Join(s.withData, " and "))
}
