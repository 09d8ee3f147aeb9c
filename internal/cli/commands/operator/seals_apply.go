package operator

import (
	"context"
	"flag"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

const (
	sealsApplyPath  = "sys/seals/apply"
	sealsUpdatePath = "sys/seals/update"
)

// sealsApply holds the flags of `operator seals apply`.
type sealsApply struct {
	start, status, cancel bool
	nonce                 string
}

// sealChange is the response of sys/seals/apply and sys/seals/update.
type sealChange struct {
	Nonce    string     `json:"nonce"`
	Started  bool       `json:"started"`
	Progress int        `json:"progress"`
	Required int        `json:"required"`
	Complete bool       `json:"complete"`
	Plan     []sealStep `json:"plan"`
	Warnings []string   `json:"warnings"`
	Waiting  []string   `json:"waiting_nodes,omitempty"`
}

type sealStep struct {
	Action      string `json:"action"`
	Name        string `json:"name"`
	Type        string `json:"type"`
	Key         string `json:"key"`
	PreviousKey string `json:"previous_key,omitempty"`
	PerNode     bool   `json:"per_node"`
}

func sealsApplyCommand() *cli.Command {
	return &cli.Command{
		Name: "apply", Synopsis: "Submit a key share to approve a change of seals", Activity: "Waiting for the server",
		Usage: "[options] [KEY]", Max: 1, Output: cli.Formatted,
		Help: `
Enrolls the seals that the active node's configuration lists, and removes all other seals. The cluster keeps
serving during the change. First edit the configuration of every node, and reload it with SIGHUP. Key holders then
run this command, on any node, until the threshold is reached. The command prints the plan, and prompts for an
unseal key or a recovery key. By default, each person needs a token with sudo on sys/seals/*.

    $ {cmd}
    Unseal Key (will be hidden):

In a script, start with -init, check the plan, and pass its nonce with each key:

    $ {cmd} -init
    $ {cmd} -nonce=NONCE - < share.txt`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var a sealsApply
			f.BoolVar(&a.start, "init", false, "Start the change of seals and print its plan, without entering a key.")
			f.BoolVar(&a.status, "status", false, "Print the plan of the pending change of seals, and how many keys have been entered.")
			f.BoolVar(&a.cancel, "cancel", false, "Cancel the change of seals and discard the keys entered so far.")
			f.StringVar(&a.nonce, "nonce", "",
				"Nonce of the plan to approve or cancel. The command fails if the pending plan has a different nonce.")
			return cli.Request(a.run).Action()
		},
	}
}

func (a *sealsApply) run(ctx context.Context, c *cli.Call, client *api.Client) error {
	modes := 0
	for _, given := range []bool{a.start, a.status, a.cancel, len(c.Args) > 0} {
		if given {
			modes++
		}
	}
	if modes > 1 {
		return cli.Usagef("Give only one of -init, -status, -cancel and KEY.")
	}
	if len(c.Args) > 0 && a.nonce == "" {
		return cli.Usagef("KEY needs -nonce, so that the key approves only a plan that you have seen. " +
			"Use -init or -status to print the plan and its nonce. Or leave out KEY, and enter the key at the prompt.")
	}

	var st sealChange
	switch {
	case a.cancel:
		if err := cli.RequestJSON(ctx, client, http.MethodDelete, sealsApplyPath, map[string]string{"nonce": a.nonce}, nil); err != nil {
			return cli.APIError("Error canceling the change of seals", err)
		}
		c.Success("No change of seals is in progress.")
		return nil
	case a.start:
		if err := cli.RequestJSON(ctx, client, http.MethodPut, sealsApplyPath, nil, &st); err != nil {
			return cli.APIError("Error starting the change of seals", err)
		}
		return st.print(c)
	case !a.status:
		cli.AlsoNeeds(c, sealsApplyPath, "create", "update", "sudo")
		cli.AlsoNeeds(c, sealsUpdatePath, "create", "update", "sudo")
	}

	if err := cli.RequestJSON(ctx, client, http.MethodGet, sealsApplyPath, nil, &st); err != nil {
		return cli.APIError("Error reading the status of the seal change", err)
	}
	if a.status {
		return st.print(c)
	}
	return a.approve(ctx, c, client, st)
}

// approve shows the plan and submits one key for it. It starts a change if none is in progress.
func (a *sealsApply) approve(ctx context.Context, c *cli.Call, client *api.Client, st sealChange) error {
	if !st.Started && a.nonce == "" {
		st.warn(c) // explains why an earlier plan was discarded
		st = sealChange{}
		if err := cli.RequestJSON(ctx, client, http.MethodPut, sealsApplyPath, nil, &st); err != nil {
			return cli.APIError("Error starting the change of seals", err)
		}
		if !st.Started {
			return st.print(c)
		}
	}

	nonce := a.nonce
	approvesPendingPlan := nonce == "" || nonce == st.Nonce
	if approvesPendingPlan {
		nonce = st.Nonce
		if c.IsTable() {
			c.Println(st.planTable() + "\n")
		} else { // stdout is for the result
			c.Warn(st.planTable() + "\n")
		}
		st.warn(c)
	}

	key, err := c.SecretArg(ctx, 0, "Unseal Key")
	if err != nil {
		return err
	}

	client.SetMaxRetries(0) // a retry would hide what happened to the last key
	var result sealChange
	body := map[string]string{"key": key, "nonce": nonce}
	if err := cli.RequestJSON(ctx, client, http.MethodPut, sealsUpdatePath, body, &result); err != nil {
		return cli.APIError("Error submitting the key", err)
	}

	if result.Complete {
		defer result.warn(c)
		return c.Print(result, func() string { return c.Advice.Rewrite(result.outcome()) })
	}
	return c.Print(result, result.progressTable)
}

func (st *sealChange) print(c *cli.Call) error {
	text := st.planTable() + "\n\n" + st.progressTable()
	switch {
	case len(st.Plan) == 0:
		text = "No change of seals is in progress."
	case !st.Started:
		text = "Nothing to apply: the active node's configuration matches the enrolled seals."
	}

	err := c.Print(st, func() string { return text })
	if c.IsTable() {
		st.warn(c)
	}
	return err
}

func (st *sealChange) warn(c *cli.Call) {
	for _, w := range st.Warnings {
		c.Warn(cli.Wrap("WARNING! "+cli.Printable(w), 100) + "\n")
	}
}

func (st *sealChange) planTable() string {
	rows := []string{cli.Row("Action", "Seal", "Type", "Key")}
	for _, s := range st.Plan {
		key := s.Key
		if s.PreviousKey != "" {
			key += " (was " + s.PreviousKey + ")"
		}
		rows = append(rows, cli.Row(s.Action, cli.Printable(s.Name), cli.Printable(s.Type), cli.Printable(key)))
	}
	return cli.Table(rows)
}

func (st *sealChange) progressTable() string {
	return cli.KeyValue(cli.Row("Nonce", st.Nonce), cli.Row("Progress", progress(st.Progress, st.Required)))
}

func (st *sealChange) outcome() string {
	var names []string
	perNode := false
	for _, s := range st.Plan {
		if s.Action != "remove" {
			names = append(names, s.Name)
			perNode = perNode || s.PerNode
		}
	}

	lines := []string{"Success! The cluster's seals are now: " + strings.Join(names, ", ") + "."}
	switch {
	case len(st.Waiting) > 0:
		lines = append(lines, "These nodes have not yet stored their encrypted copy of the unseal key: "+strings.Join(st.Waiting, ", ")+
			". A node stores its copy automatically, but the node must be unsealed to do so.\n"+
			"Check \"vault operator seals status\" before you restart these nodes.")
	case perNode:
		lines = append(lines, "Every node has stored its encrypted copy of the unseal key.")
	}
	lines = append(lines, "Take a new snapshot. "+
		"To restore an earlier snapshot on a new cluster, you still need the seals that were enrolled when it was taken.")
	return strings.Join(lines, "\n")
}
