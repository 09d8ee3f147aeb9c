package operator

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// Group takes the subcommands that other packages implement.
func Group(setup, snapshots, export, importData *cli.Command) *cli.Command {
	return &cli.Command{
		Name: "operator", Synopsis: "Set up and maintain a cluster",
		Help: "Initializes, unseals and seals servers, rotates their keys, and manages the cluster.",
		Sub: []*cli.Command{
			initCommand(), setup, keyStatusCommand(), membersCommand(), raftGroup(snapshots), sealCommand(), sealsGroup(), stepDownCommand(),
			unsealCommand(), rekeyCommand(), rotateCommand(), generateRootCommand(),
			diagnoseCommand(), doctorCommand(), export, importData, cli.Absent("migrate"), cli.Absent("usage"), cli.Absent("utilization"),
		},
	}
}

func diagnoseCommand() *cli.Command {
	return &cli.Command{Name: "diagnose", Synopsis: "Check a server's configuration, machine and peers", Program: true}
}

func sealCommand() *cli.Command {
	return &cli.Command{
		Name: "seal", Synopsis: "Seal the server",
		Usage: "[options]", Output: cli.Plain,
		Help: `
Seals the server. The server discards the root key, and serves only its status until it is unsealed again. Use this
command if you suspect a break-in. You need a root token, or sudo on sys/seal.`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			if err := client.Sys().SealWithContext(ctx); err != nil {
				return cli.APIError("Error sealing", err)
			}
			c.Println("Success! Vault is sealed.")
			return nil
		}),
	}
}

func stepDownCommand() *cli.Command {
	return &cli.Command{
		Name: "step-down", Synopsis: "Make the active node step down",
		Usage: "[options]", Output: cli.Plain,
		Help: `
Makes the active node step down, for example before you stop it. A standby node takes over
within seconds.`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			if err := client.Sys().StepDownWithContext(ctx); err != nil {
				return cli.APIError("Error stepping down", err)
			}
			c.Printf("Success! Stepped down: %s", client.Address())
			return nil
		}),
	}
}

func keyStatusCommand() *cli.Command {
	return &cli.Command{
		Name: "key-status", Synopsis: "Print the state of the encryption key",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
Describes the key that encrypts new data. The output shows the key's term (its version number), its creation time,
and how many values it has encrypted.`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			return printKeyStatus(ctx, c, client, "")
		}),
	}
}

func membersCommand() *cli.Command {
	return &cli.Command{
		Name: "members", Synopsis: "List the nodes of the cluster",
		Usage: "[options]", Output: cli.Formatted,
		Help: "Lists the active node and the standby nodes. A standby node appears once it has contacted the current active node.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			status, err := client.Sys().HAStatusWithContext(ctx)
			if err != nil {
				return cli.APIError("Error reading HA status", err)
			}
			return c.Print(status, func() string {
				rows := []string{cli.Row("Host Name", "API Address", "Cluster Address", "Active Node", "Version",
					"Upgrade Version", "Redundancy Zone", "Last Echo")}
				for _, node := range status.Nodes {
					echo := ""
					if node.LastEcho != nil {
						echo = node.LastEcho.Format(time.RFC3339)
					}
					rows = append(rows, cli.Row(node.Hostname, node.APIAddress, node.ClusterAddress, node.ActiveNode,
						node.Version, node.UpgradeVersion, node.RedundancyZone, echo))
				}
				return cli.Table(rows)
			})
		}),
	}
}

func listPeersCommand() *cli.Command {
	return &cli.Command{
		Name: "list-peers", Synopsis: "List the nodes of the Raft cluster",
		Usage: "[options]", Output: cli.Formatted,
		Help: "Lists the members of the Raft cluster, and shows which node is the leader and which nodes are voters.",
		Setup: withDRToken(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			secret, err := client.Logical().ReadWithContext(ctx, "sys/storage/raft/configuration")
			if err != nil {
				return cli.APIError("Error listing the nodes", err)
			}
			if secret == nil {
				return cli.Responsef("No raft cluster configuration found")
			}
			peers, err := raftPeers(secret.Data)
			if err != nil {
				return err
			}
			return c.Print(secret, func() string {
				rows := []string{cli.Row("Node", "Address", "State", "Voter")}
				for _, peer := range peers {
					state := "follower"
					if peer.Leader {
						state = "leader"
					}
					rows = append(rows, cli.Row(peer.NodeID, peer.Address, state, peer.Voter))
				}
				return cli.Table(rows)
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
		return nil, cli.APIError("Error listing the nodes", fmt.Errorf("unexpected response: %w", err))
	}
	return answer.Config.Servers, nil
}
