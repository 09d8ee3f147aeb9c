package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/hashicorp/vault/api"
)

// exitIncomplete means that some nodes were not searched.
const exitIncomplete = 3

func auditSearchCommand() *command {
	return &command{
		name: "search", synopsis: "Search the audit logs of all nodes",
		usage: "[options] [PATH_PREFIX]", max: 1, output: formatted,
		help: `
Searches the current audit file of every node, and prints the newest records first. Run it in the root namespace.
PATH_PREFIX is the start of an API path, and matches in every namespace. If a node cannot be searched, the command
names it above the results, and exits with 3.

    $ {cmd} -from=2h -operation=read secret/data/payroll`,
		setup: func(f *flag.FlagSet) action {
			filters := map[string]*string{
				"cursor":     f.String("cursor", "", "Continue an earlier search. Pass the same filters again."),
				"device":     f.String("device", "", "Path of the audit device. The default is each node's first file device."),
				"from":       f.String("from", "", "Start of the time range, such as 2026-03-01T14:30:00Z or 2h."),
				"to":         f.String("to", "", "End of the time range, in the same format as -from."),
				"name":       f.String("name", "", "The caller's entity ID, or part of its display name or metadata."),
				"node_id":    f.String("node-id", "", "Search only the log of this node."),
				"operation":  f.String("operation", "", "Print only records of this operation, such as read."),
				"request_id": f.String("request-id", "", "Print only records with this request ID."),
				"type":       f.String("type", "response", "Type of the records: request or response. Pass an empty string for both."),
			}
			errorsOnly := f.Bool("errors-only", false, "Print only records of failed requests.")
			limit := f.Int("limit", 100, "Maximum number of records, up to 1000.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				if *limit < 1 || *limit > 1000 {
					return usagef("-limit must be between 1 and 1000.")
				}
				if kind := *filters["type"]; kind != "" && kind != "request" && kind != "response" {
					return usagef("-type must be request, response or empty.")
				}
				query := url.Values{"path_prefix": c.args, "errors_only": {strconv.FormatBool(*errorsOnly)}}
				for name, value := range filters {
					switch {
					case *value == "":
					case name == "from" || name == "to":
						at, _, err := parseAt(*value, time.Now())
						if err != nil {
							return usagef("Invalid -%s: %w", name, err)
						}
						query.Set(name, at.Format(time.RFC3339Nano))
					default:
						query.Set(name, *value)
					}
				}
				found, err := searchAudit(ctx, client, query, *limit)
				if err != nil {
					return err
				}
				return found.print(c)
			}).action()
		},
	}
}

// auditResults is one or more pages of sys/internal/audit/search.
type auditResults struct {
	Missing  []missingNode     `json:"missing_nodes"`
	Searched []string          `json:"searched_nodes"`
	Node     string            `json:"node_id"`
	Records  []json.RawMessage `json:"records"`
	Next     string            `json:"next"`
	Skipped  int               `json:"skipped_lines"`
}

type missingNode struct {
	ID      string `json:"node_id"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// searchAudit reads pages until it has limit records, or the logs are exhausted.
func searchAudit(ctx context.Context, client *api.Client, query url.Values, limit int) (*auditResults, error) {
	all := auditResults{Records: []json.RawMessage{}}
	for {
		query.Set("limit", strconv.Itoa(limit-len(all.Records)))
		secret, err := client.Logical().ReadWithDataWithContext(ctx, "sys/internal/audit/search", query)
		if err != nil {
			return nil, apiError("Error searching the audit log", err)
		}
		if secret == nil || secret.Data == nil {
			return nil, answerf("No value found at sys/internal/audit/search: search in the root namespace, without -wrap-ttl")
		}
		var page auditResults
		text, err := json.Marshal(secret.Data)
		if err = cmp.Or(err, json.Unmarshal(text, &page)); err != nil {
			return nil, apiError("Error decoding the audit records", err)
		}
		if page.Searched == nil {
			page.Searched = []string{page.Node}
			page.Missing = []missingNode{{Reason: "unsupported", Message: fmt.Sprintf("Only node %s was searched: it runs an older release, which does not ask the other nodes.", page.Node)}}
		}
		page.Records, page.Skipped = append(all.Records, page.Records...), all.Skipped+page.Skipped
		if all = page; all.Next == "" || len(all.Records) >= limit {
			return &all, nil
		}
		query.Set("cursor", all.Next)
	}
}

func (r *auditResults) print(c *call) error {
	for _, n := range r.Missing {
		c.complain(ansiYellow, "WARNING! "+printable(n.Message))
	}
	if r.Skipped > 0 {
		c.complain(ansiYellow, fmt.Sprintf("WARNING! Lines skipped because they are damaged or over 1 MiB: %d.", r.Skipped))
	}
	if err := c.print(r, r.table); err != nil || len(r.Missing) == 0 {
		return err
	}
	return silent(exitIncomplete)
}

func (r *auditResults) table() string {
	if len(r.Records) == 0 {
		return "No records match."
	}
	rows := []string{row("Time", "Caller", "Operation", "Path", "Outcome")}
	for _, text := range r.Records {
		var record struct {
			Time        time.Time
			Type, Error string
			Auth        struct {
				Name string `json:"display_name"`
			}
			Request struct {
				Operation, Path string
				Namespace       struct{ Path string }
			}
		}
		_ = json.Unmarshal(text, &record) // the server has validated it
		req, outcome := record.Request, "success"
		if record.Error != "" {
			outcome = "failed"
		} else if record.Type == "request" {
			outcome = "request"
		}
		rows = append(rows, row(formatTime(record.Time), printable(record.Auth.Name), printable(req.Operation), printable(req.Namespace.Path+req.Path), outcome))
	}
	if r.Next != "" {
		return table(rows) + "\n\nTo search older records, add -cursor=" + r.Next
	}
	return table(rows)
}
