package operator

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func sealsGroup() *cli.Command {
	return &cli.Command{
		Name: "seals", Synopsis: "Show, add and remove seals",
		Help: "Shows and changes the enrolled seals. A configured seal can unseal the cluster only after it is enrolled.",
		Sub:  []*cli.Command{sealsApplyCommand(), sealsStatusCommand()},
	}
}

// clusterSeals is the response of sys/seals/status.
type clusterSeals struct {
	Pending bool `json:"pending"`
	Nodes   []struct {
		NodeID  string     `json:"node_id"`
		Version string     `json:"version"`
		Active  bool       `json:"active"`
		Sealed  bool       `json:"sealed"`
		Error   string     `json:"error,omitempty"`
		Seals   []nodeSeal `json:"seals"`
	} `json:"nodes"`
}

type nodeSeal struct {
	Name           string `json:"name"`
	Type           string `json:"type"`
	Priority       int    `json:"priority"`
	Key            string `json:"key"`
	Configured     bool   `json:"configured"`
	Enrolled       bool   `json:"enrolled"`
	Disabled       bool   `json:"disabled"`
	KeyChanged     bool   `json:"key_changed"`
	Healthy        bool   `json:"healthy"`
	Problem        string `json:"problem,omitempty"`
	Error          string `json:"error,omitempty"`
	LastCheck      string `json:"last_check,omitempty"`
	UnhealthySince string `json:"unhealthy_since,omitempty"`
}

func sealsStatusCommand() *cli.Command {
	return &cli.Command{
		Name: "status", Synopsis: "Print each node's seals and the health of each seal",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
For each node, prints the configured seals, the enrolled seals, and the result of each seal's last health check.
Only an enrolled seal (one that key holders have approved) can unseal the cluster. The token needs the read
capability on sys/seals/status.`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			var st clusterSeals
			if err := cli.RequestJSON(ctx, client, http.MethodGet, "sys/seals/status", nil, &st); err != nil {
				return cli.APIError("Error reading the seals", err)
			}
			return c.Print(st, func() string { return c.Advice.Rewrite(st.table()) })
		}),
	}
}

func (st *clusterSeals) table() string {
	rows := []string{cli.Row("Node", "Seal", "Type", "Configured", "Enrolled", "Health")}
	var notes []string
	for _, n := range st.Nodes {
		name := n.NodeID
		switch {
		case n.Active:
			name += " (active)"
		case n.Sealed:
			name += " (sealed)"
		}

		if n.Error != "" {
			rows = append(rows, cli.Row(name, "", "", "", "", "unknown"))
			notes = append(notes, fmt.Sprintf("%s: %s", n.NodeID, n.Error))
		}
		for _, s := range n.Seals {
			rows = append(rows, cli.Row(name, s.Name, s.Type, s.configured(), s.Enrolled, s.health()))
			if s.Error != "" {
				notes = append(notes, fmt.Sprintf("%s, seal %q: %s", n.NodeID, s.Name, cli.Printable(s.Error)))
			}
		}
	}

	if st.Pending {
		notes = append(notes, "The configured seals differ from the enrolled ones. "+
			"To see and approve the change, run: vault operator seals apply")
	}
	return strings.Join(append([]string{cli.Table(rows)}, notes...), "\n\n")
}

func (s nodeSeal) configured() string {
	switch {
	case s.Disabled:
		return "disabled"
	case s.KeyChanged:
		return "different key"
	}
	return fmt.Sprint(s.Configured)
}

func (s nodeSeal) health() string {
	switch {
	case s.Healthy:
		return "healthy"
	case s.Problem == "":
		return "not checked"
	case s.UnhealthySince != "":
		return s.Problem + " since " + s.UnhealthySince
	}
	return s.Problem
}
