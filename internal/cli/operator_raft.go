package cli

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/usertext"
)

func raftGroup(snapshots *command) *command {
	return &command{
		name: "raft", synopsis: "Manage the Raft cluster",
		help: "Manages the Raft cluster's members and snapshots.",
		sub: []*command{
			autopilotGroup(), joinCommand(), listPeersCommand(), removePeerCommand(), rotateCACommand(), snapshots,
		},
	}
}

func joinCommand() *command {
	return &command{
		name: "join", synopsis: "Join a node to a cluster", activity: "Joining the cluster",
		usage: "[options] [LEADER_API_ADDR | AUTO_JOIN]", max: 1, output: formatted,
		help: `
Adds a node to an existing cluster. -address names the node to add. The joining node must not have any data yet. If
the cluster uses unseal keys, the node becomes a member once you unseal it with those keys.

    $ {cmd} -leader-ca-cert=@ca.pem https://vault-0.example.com:8200
    $ {cmd} 'provider=k8s namespace=vault label_selector="app.kubernetes.io/name=vault"'`,
		setup: func(f *flag.FlagSet) action {
			var request api.RaftJoinRequest
			f.StringVar(&request.LeaderCACert, "leader-ca-cert", "", "`PEM` certificate of the CA that signed the leader's certificate. Pass the PEM text or @FILE.")
			f.StringVar(&request.LeaderClientCert, "leader-client-cert", "", "`PEM` client certificate to present to the leader. Pass the PEM text or @FILE.")
			f.StringVar(&request.LeaderClientKey, "leader-client-key", "", "`PEM` private key of the client certificate. Pass the PEM text or @FILE.")
			f.BoolVar(&request.Retry, "retry", false, "Keep retrying if the node cannot join immediately.")
			f.BoolVar(&request.NonVoter, "non-voter", false, "Join as a permanent non-voter, which replicates all data and serves reads.")
			f.StringVar(&request.AutoJoinScheme, "auto-join-scheme", "", "URL scheme for connecting to the nodes that AUTO_JOIN finds: https or http.")
			f.UintVar(&request.AutoJoinPort, "auto-join-port", 0, "Port for connecting to the nodes that AUTO_JOIN finds. 0 uses 8200.")
			return joinAction(&request)
		},
	}
}

func joinAction(request *api.RaftJoinRequest) action {
	return func(ctx context.Context, c *call) error {
		client, err := c.client()
		if err != nil {
			return err
		}
		for _, text := range []*string{&request.LeaderCACert, &request.LeaderClientCert, &request.LeaderClientKey} {
			if *text, err = pemArg(*text); err != nil {
				return err
			}
		}
		if len(c.args) > 0 {
			if strings.Contains(c.args[0], "provider=") {
				request.AutoJoin = c.args[0]
			} else {
				request.LeaderAPIAddr = c.args[0]
			}
		}
		answer, err := client.Sys().RaftJoinWithContext(ctx, request)
		if err != nil {
			return apiError("Error joining the cluster", err)
		}
		return c.print(answer, func() string { return table([]string{row("Key", "Value"), row("Joined", answer.Joined)}) })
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
		return "", usagef("Error reading a certificate or key: %w", err)
	}
	return string(pem), nil
}

func removePeerCommand() *command {
	return &command{
		name: "remove-peer", synopsis: "Remove a node from the cluster",
		usage: "[options] SERVER_ID", min: 1, max: 1, output: formatted,
		help: `
Removes a node from the cluster, whether the node is running or dead. The removed node cannot reconnect. Before it
can rejoin as a new node, move its data aside: see docs/operations/nodes.md#replace-or-rejoin-a-node. The command is
refused unless most of the remaining voters can write.

    $ {cmd} vault-2`,
		setup: func(f *flag.FlagSet) action {
			drTokenFlag(f)
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				if _, err := client.Logical().WriteWithContext(ctx, "sys/storage/raft/remove-peer", map[string]any{"server_id": c.args[0]}); err != nil {
					return apiError("Error removing the node", err)
				}
				c.println("Peer removed successfully!")
				return nil
			}).action()
		},
	}
}

func rotateCACommand() *command {
	return &command{
		name: "rotate-ca", synopsis: "Rotate the CA of the cluster port",
		usage: "[options]", output: formatted,
		help: `
Rotates the CA that the nodes use to authenticate each other. The rotation causes no downtime, and takes a few
seconds if all nodes are up. Otherwise the rotation waits for the nodes that are down. -status shows the progress.`,
		setup: func(f *flag.FlagSet) action {
			status := f.Bool("status", false, "Only show the progress of the CA rotation. Do not start a new rotation.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				var secret *api.Secret
				var err error
				if *status {
					secret, err = client.Logical().ReadWithContext(ctx, "sys/storage/raft/cluster-ca")
				} else {
					secret, err = client.Logical().WriteWithContext(ctx, "sys/storage/raft/cluster-ca/rotate", nil)
				}
				if err != nil {
					return apiError("Error replacing the CA of the cluster port", err)
				}
				if secret == nil {
					return answerf("The server returned no information about its CA")
				}
				return c.printSecret(secret)
			}).action()
		},
	}
}

func autopilotGroup() *command {
	return &command{
		name: "autopilot", synopsis: "Inspect and configure autopilot",
		help: "Autopilot checks the health of nodes, promotes new nodes to voters, and can remove dead nodes.",
		sub:  []*command{autopilotGetCommand(), autopilotSetCommand(), autopilotStateCommand()},
	}
}

func autopilotStateCommand() *command {
	return &command{
		name: "state", synopsis: "Show the cluster as autopilot sees it", usage: "[options]", output: formatted,
		help: "Shows whether the cluster is healthy, how many nodes it can lose, and the state of each node.",
		setup: withDRToken(func(ctx context.Context, c *call, client *api.Client) error {
			state, err := client.Sys().RaftAutopilotStateWithContext(ctx)
			if err != nil {
				return apiError("Error checking autopilot state", err)
			}
			if state == nil {
				return answerf("No autopilot state found")
			}
			return c.print(state, func() string { return autopilotText(state) })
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

func autopilotGetCommand() *command {
	return &command{
		name: "get-config", synopsis: "Show the autopilot configuration", usage: "[options]", output: formatted,
		help: "Shows the configuration of autopilot.",
		setup: withDRToken(func(ctx context.Context, c *call, client *api.Client) error {
			config, err := client.Sys().RaftAutopilotConfigurationWithContext(ctx)
			if err != nil {
				return apiError("Error reading the autopilot configuration", err)
			}
			if config == nil {
				return answerf("No autopilot configuration found")
			}
			return c.print(config, func() string {
				return table([]string{row("Key", "Value"),
					row("Cleanup Dead Servers", config.CleanupDeadServers), row("Last Contact Threshold", config.LastContactThreshold),
					row("Dead Server Last Contact Threshold", config.DeadServerLastContactThreshold),
					row("Server Stabilization Time", config.ServerStabilizationTime), row("Min Quorum", config.MinQuorum),
					row("Max Trailing Logs", config.MaxTrailingLogs), row("Disable Upgrade Migration", config.DisableUpgradeMigration)})
			})
		}),
	}
}

func autopilotSetCommand() *command {
	return &command{
		name: "set-config", synopsis: "Change the autopilot configuration", usage: "[options]", output: formatted,
		help: `
Changes the given autopilot settings. The other settings do not change.

    $ {cmd} -cleanup-dead-servers=true -min-quorum=3`,
		setup: func(f *flag.FlagSet) action {
			f.Bool("cleanup-dead-servers", false, "Remove nodes that have been unreachable for longer than -dead-server-last-contact-threshold.")
			f.String("last-contact-threshold", "", "A node is considered unhealthy after this `duration` without contact with the leader.")
			f.String("dead-server-last-contact-threshold", "", "A node is considered dead after this `duration` without contact with the leader. The minimum is 1m.")
			f.Uint64("max-trailing-logs", 0, "Maximum number of log entries that a healthy node can lag behind the leader.")
			f.Uint("min-quorum", 0, "Minimum number of voters to keep when removing dead nodes.")
			f.String("server-stabilization-time", "", "A new node must be healthy for this `duration` before it becomes a voter.")
			f.Bool("disable-upgrade-migration", false, "Ignored. Only Vault Enterprise uses this flag, for its automated upgrades.")
			drTokenFlag(f)
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				data := map[string]any{}
				for _, name := range []string{"cleanup-dead-servers", "last-contact-threshold", "dead-server-last-contact-threshold",
					"max-trailing-logs", "min-quorum", "server-stabilization-time", "disable-upgrade-migration"} {
					if c.given(name) {
						data[strings.ReplaceAll(name, "-", "_")] = c.flags.Lookup(name).Value.String()
					}
				}
				if _, err := client.Logical().WriteWithContext(ctx, "sys/storage/raft/autopilot/configuration", data); err != nil {
					return apiError("Error updating the autopilot configuration", err)
				}
				c.println("Success! Autopilot is configured.")
				return nil
			}).action()
		},
	}
}
