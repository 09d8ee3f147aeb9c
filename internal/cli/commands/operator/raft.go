package operator

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

func raftGroup(snapshots *cli.Command) *cli.Command {
	return &cli.Command{
		Name: "raft", Synopsis: "Manage the Raft cluster",
		Help: "Manages the Raft cluster's members and snapshots.",
		Sub: []*cli.Command{
			autopilotGroup(), joinCommand(), listPeersCommand(), removePeerCommand(), rotateCACommand(), snapshots,
		},
	}
}

func joinCommand() *cli.Command {
	return &cli.Command{
		Name: "join", Synopsis: "Join a node to a cluster", Activity: "Joining the cluster",
		Usage: "[options] [LEADER_API_ADDR | AUTO_JOIN]", Max: 1, Output: cli.Formatted,
		Help: `
Adds a node to an existing cluster. -address names the node to add. The joining node must not have any data yet. If
the cluster uses unseal keys, the node becomes a member once you unseal it with those keys.

    $ {cmd} -leader-ca-cert=@ca.pem https://vault-0.example.com:8200
    $ {cmd} 'provider=k8s namespace=vault label_selector="app.kubernetes.io/name=vault"'`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var request api.RaftJoinRequest
			f.StringVar(&request.LeaderCACert, "leader-ca-cert", "", "`PEM` certificate of the CA that signed the leader's certificate. Pass the PEM text or @FILE.")
			f.StringVar(&request.LeaderClientCert, "leader-client-cert", "", "`PEM` client certificate to present to the leader. Pass the PEM text or @FILE.")
			f.StringVar(&request.LeaderClientKey, "leader-client-key", "", "`PEM` private key of the client certificate. Pass the PEM text or @FILE.")
			f.BoolVar(&request.Retry, "retry", false, "Keep retrying if the node cannot join immediately.")
			f.BoolVar(&request.NonVoter, "non-voter", false, "Join as a permanent non-voter, which replicates all data and serves reads.")
			f.StringVar(&request.AutoJoinScheme, "auto-join-scheme", "", "URL scheme for connecting to the nodes that AUTO_JOIN finds: https or http.")
			cli.Offer(f, "auto-join-scheme", "https", "http")
			f.UintVar(&request.AutoJoinPort, "auto-join-port", 0, "Port for connecting to the nodes that AUTO_JOIN finds. 0 uses 8200.")
			return joinAction(&request)
		},
	}
}

func joinAction(request *api.RaftJoinRequest) cli.Action {
	return func(ctx context.Context, c *cli.Call) error {
		client, err := c.Client()
		if err != nil {
			return err
		}
		for _, text := range []*string{&request.LeaderCACert, &request.LeaderClientCert, &request.LeaderClientKey} {
			if *text, err = pemArg(*text); err != nil {
				return err
			}
		}
		if len(c.Args) > 0 {
			if strings.Contains(c.Args[0], "provider=") {
				request.AutoJoin = c.Args[0]
			} else {
				request.LeaderAPIAddr = c.Args[0]
			}
		}
		answer, err := client.Sys().RaftJoinWithContext(ctx, request)
		if err != nil {
			return cli.APIError("Error joining the cluster", err)
		}
		return c.Print(answer, func() string { return cli.Table([]string{cli.Row("Key", "Value"), cli.Row("Joined", answer.Joined)}) })
	}
}

// pemArg is PEM as given, or the file that "@name" names.
func pemArg(text string) (string, error) {
	name, isFile := strings.CutPrefix(text, "@")
	if !isFile {
		return text, nil
	}
	pem, err := usertext.ReadPEM(name)
	if err != nil {
		return "", cli.Usagef("Error reading a certificate or key: %w", err)
	}
	return string(pem), nil
}

func removePeerCommand() *cli.Command {
	return &cli.Command{
		Name: "remove-peer", Synopsis: "Remove a node from the cluster",
		Usage: "[options] SERVER_ID", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Removes a node from the cluster, whether the node is running or dead. The removed node cannot reconnect. Before it
can rejoin as a new node, move its data aside: see docs/operations/nodes.md#replace-or-rejoin-a-node. The command is
refused unless most of the remaining voters can write.

    $ {cmd} vault-2`,
		Setup: func(f *flag.FlagSet) cli.Action {
			drTokenFlag(f)
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if _, err := client.Logical().WriteWithContext(ctx, "sys/storage/raft/remove-peer", map[string]any{"server_id": c.Args[0]}); err != nil {
					return cli.APIError("Error removing the node", err)
				}
				c.Println("Peer removed successfully!")
				return nil
			}).Action()
		},
	}
}

func rotateCACommand() *cli.Command {
	return &cli.Command{
		Name: "rotate-ca", Synopsis: "Rotate the CA of the cluster port",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
Rotates the CA that the nodes use to authenticate each other. The rotation causes no downtime, and takes a few
seconds if all nodes are up. Otherwise the rotation waits for the nodes that are down. -status shows the progress.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			status := f.Bool("status", false, "Only show the progress of the CA rotation. Do not start a new rotation.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				var secret *api.Secret
				var err error
				if *status {
					secret, err = client.Logical().ReadWithContext(ctx, "sys/storage/raft/cluster-ca")
				} else {
					secret, err = client.Logical().WriteWithContext(ctx, "sys/storage/raft/cluster-ca/rotate", nil)
				}
				if err != nil {
					return cli.APIError("Error replacing the CA of the cluster port", err)
				}
				if secret == nil {
					return cli.Responsef("The server returned no information about its CA")
				}
				return c.PrintSecret(secret)
			}).Action()
		},
	}
}

func autopilotGroup() *cli.Command {
	return &cli.Command{
		Name: "autopilot", Synopsis: "Inspect and configure autopilot",
		Help: "Autopilot checks the health of nodes, promotes new nodes to voters, and can remove dead nodes.",
		Sub:  []*cli.Command{autopilotGetCommand(), autopilotSetCommand(), autopilotStateCommand()},
	}
}

func autopilotStateCommand() *cli.Command {
	return &cli.Command{
		Name: "state", Synopsis: "Show the cluster as autopilot sees it", Usage: "[options]", Output: cli.Formatted,
		Help: "Shows whether the cluster is healthy, how many nodes it can lose, and the state of each node.",
		Setup: withDRToken(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			state, err := client.Sys().RaftAutopilotStateWithContext(ctx)
			if err != nil {
				return cli.APIError("Error checking autopilot state", err)
			}
			if state == nil {
				return cli.Responsef("No autopilot state found")
			}
			return c.Print(state, func() string { return autopilotText(state) })
		}),
	}
}

func autopilotText(state *api.AutopilotState) string {
	var b strings.Builder
	line := func(indent int, width int, name string, value any) {
		fmt.Fprintf(&b, "%s%-*s%v\n", strings.Repeat(" ", indent), width, name+":", value)
	}
	members := func(name string, ids []string) {
		if len(ids) == 0 {
			return
		}
		fmt.Fprintf(&b, "%s:\n", name)
		for _, id := range ids {
			fmt.Fprintf(&b, "   %s\n", id)
		}
	}
	line(0, 33, "Healthy", state.Healthy)
	line(0, 33, "Failure Tolerance", state.FailureTolerance)
	line(0, 33, "Leader", state.Leader)
	members("Voters", state.Voters)
	members("Non Voters", state.NonVoters)
	b.WriteString("Servers:\n")
	for _, id := range append(append([]string{}, state.Voters...), state.NonVoters...) {
		s := state.Servers[id]
		if s == nil {
			continue
		}
		fmt.Fprintf(&b, "   %s\n", id)
		for _, f := range []struct {
			name  string
			value any
		}{{"Name", s.Name}, {"Address", s.Address}, {"Status", s.Status}, {"Node Status", s.NodeStatus}, {"Healthy", s.Healthy},
			{"Last Contact", s.LastContact}, {"Last Term", s.LastTerm}, {"Last Index", s.LastIndex}, {"Version", s.Version}, {"Node Type", s.NodeType}} {
			line(6, 20, f.name, f.value)
		}
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func autopilotGetCommand() *cli.Command {
	return &cli.Command{
		Name: "get-config", Synopsis: "Show the autopilot configuration", Usage: "[options]", Output: cli.Formatted,
		Help: "Shows the configuration of autopilot.",
		Setup: withDRToken(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			config, err := client.Sys().RaftAutopilotConfigurationWithContext(ctx)
			if err != nil {
				return cli.APIError("Error reading the autopilot configuration", err)
			}
			if config == nil {
				return cli.Responsef("No autopilot configuration found")
			}
			return c.Print(config, func() string {
				return cli.Table([]string{cli.Row("Key", "Value"),
					cli.Row("Cleanup Dead Servers", config.CleanupDeadServers), cli.Row("Last Contact Threshold", config.LastContactThreshold),
					cli.Row("Dead Server Last Contact Threshold", config.DeadServerLastContactThreshold),
					cli.Row("Server Stabilization Time", config.ServerStabilizationTime), cli.Row("Min Quorum", config.MinQuorum),
					cli.Row("Max Trailing Logs", config.MaxTrailingLogs), cli.Row("Disable Upgrade Migration", config.DisableUpgradeMigration)})
			})
		}),
	}
}

func autopilotSetCommand() *cli.Command {
	return &cli.Command{
		Name: "set-config", Synopsis: "Change the autopilot configuration", Usage: "[options]", Output: cli.Formatted,
		Help: `
Changes the given autopilot settings. The other settings do not change.

    $ {cmd} -cleanup-dead-servers=true -min-quorum=3`,
		Setup: func(f *flag.FlagSet) cli.Action {
			f.Bool("cleanup-dead-servers", false, "Remove nodes that have been unreachable for longer than -dead-server-last-contact-threshold.")
			f.String("last-contact-threshold", "", "A node is considered unhealthy after this `duration` without contact with the leader.")
			f.String("dead-server-last-contact-threshold", "", "A node is considered dead after this `duration` without contact with the leader. The minimum is 1m.")
			f.Uint64("max-trailing-logs", 0, "Maximum number of log entries that a healthy node can lag behind the leader.")
			f.Uint("min-quorum", 0, "Minimum number of voters to keep when removing dead nodes.")
			f.String("server-stabilization-time", "", "A new node must be healthy for this `duration` before it becomes a voter.")
			f.Bool("disable-upgrade-migration", false, "Ignored. Only Vault Enterprise uses this flag, for its automated upgrades.")
			drTokenFlag(f)
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				data := map[string]any{}
				for _, name := range []string{"cleanup-dead-servers", "last-contact-threshold", "dead-server-last-contact-threshold",
					"max-trailing-logs", "min-quorum", "server-stabilization-time", "disable-upgrade-migration"} {
					if c.Given(name) {
						data[strings.ReplaceAll(name, "-", "_")] = c.Flags.Lookup(name).Value.String()
					}
				}
				if _, err := client.Logical().WriteWithContext(ctx, "sys/storage/raft/autopilot/configuration", data); err != nil {
					return cli.APIError("Error updating the autopilot configuration", err)
				}
				c.Println("Success! Autopilot is configured.")
				return nil
			}).Action()
		},
	}
}
