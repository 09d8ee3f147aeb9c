package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/hashicorp/vault/api"
)

// operatorGroup takes the subcommands that other packages implement.
func operatorGroup(setup, snapshots, export, importData *command) *command {
	return &command{
		name: "operator", synopsis: "Set up and maintain a cluster",
		help: "Initializes, unseals and seals servers, rotates their keys, and manages the cluster.",
		sub: []*command{
			operatorInitCommand(), setup, keyStatusCommand(), membersCommand(), raftGroup(snapshots), sealCommand(), sealsGroup(), stepDownCommand(),
			unsealCommand(), rekeyCommand(), rotateCommand(), generateRootCommand(),
			diagnoseCommand(), doctorCommand(), export, importData, absent("migrate"), absent("usage"), absent("utilization"),
		},
	}
}

func diagnoseCommand() *command {
	return &command{name: "diagnose", synopsis: "Check a server's configuration, machine and peers", program: true}
}

func sealCommand() *command {
	return &command{
		name: "seal", synopsis: "Seal the server",
		usage: "[options]", output: plain,
		help: `
Seals the server. The server discards the root key, and serves only its status until it is unsealed again. Use this
command if you suspect a break-in. You need a root token, or sudo on sys/seal.`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			if err := client.Sys().SealWithContext(ctx); err != nil {
				return apiError("Error sealing", err)
			}
			c.println("Success! Vault is sealed.")
			return nil
		}),
	}
}

func stepDownCommand() *command {
	return &command{
		name: "step-down", synopsis: "Make the active node step down",
		usage: "[options]", output: plain,
		help: `
Makes the active node step down, for example before you stop it. A standby node takes over
within seconds.`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			if err := client.Sys().StepDownWithContext(ctx); err != nil {
				return apiError("Error stepping down", err)
			}
			c.printf("Success! Stepped down: %s", client.Address())
			return nil
		}),
	}
}

func keyStatusCommand() *command {
	return &command{
		name: "key-status", synopsis: "Print the state of the encryption key",
		usage: "[options]", output: formatted,
		help: `
Describes the key that encrypts new data. The output shows the key's term (its version number), its creation time,
and how many values it has encrypted.`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			return printKeyStatus(ctx, c, client, "")
		}),
	}
}

func membersCommand() *command {
	return &command{
		name: "members", synopsis: "List the nodes of the cluster",
		usage: "[options]", output: formatted,
		help: "Lists the active node and the standby nodes. A standby node appears once it has contacted the current active node.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			status, err := client.Sys().HAStatusWithContext(ctx)
			if err != nil {
				return apiError("Error reading HA status", err)
			}
			return c.print(status, func() string {
				rows := []string{row("Host Name", "API Address", "Cluster Address", "Active Node", "Version",
					"Upgrade Version", "Redundancy Zone", "Last Echo")}
				for _, node := range status.Nodes {
					echo := ""
					if node.LastEcho != nil {
						echo = node.LastEcho.Format(time.RFC3339)
					}
					rows = append(rows, row(node.Hostname, node.APIAddress, node.ClusterAddress, node.ActiveNode,
						node.Version, node.UpgradeVersion, node.RedundancyZone, echo))
				}
				return table(rows)
			})
		}),
	}
}

func listPeersCommand() *command {
	return &command{
		name: "list-peers", synopsis: "List the nodes of the Raft cluster",
		usage: "[options]", output: formatted,
		help: "Lists the members of the Raft cluster, and shows which node is the leader and which nodes are voters.",
		setup: withDRToken(func(ctx context.Context, c *call, client *api.Client) error {
			secret, err := client.Logical().ReadWithContext(ctx, "sys/storage/raft/configuration")
			if err != nil {
				return apiError("Error listing the nodes", err)
			}
			if secret == nil {
				return answerf("No raft cluster configuration found")
			}
			peers, err := raftPeers(secret.Data)
			if err != nil {
				return err
			}
			return c.print(secret, func() string {
				rows := []string{row("Node", "Address", "State", "Voter")}
				for _, peer := range peers {
					state := "follower"
					if peer.Leader {
						state = "leader"
					}
					rows = append(rows, row(peer.NodeID, peer.Address, state, peer.Voter))
				}
				return table(rows)
			})
		}),
	}
}

type raftPeer struct {
	NodeID  string `json:"node_id"`
	Address string `json:"address"`
	Leader  bool   `json:"leader"`
	Voter   bool   `json:"voter"`
}

func raftPeers(data map[string]any) ([]raftPeer, error) {
	var answer struct {
		Config struct {
			Servers []raftPeer `json:"servers"`
		} `json:"config"`
	}
	text, err := json.Marshal(data)
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	if err != nil {
		return nil, apiError("Error listing the nodes", fmt.Errorf("unexpected response: %w", err))
	}
	return answer.Config.Servers, nil
}
