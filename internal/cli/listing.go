package cli

import (
	"context"
	"flag"
	"net/http"
	"strconv"

	"github.com/hashicorp/vault/api"
)

// page is the part of a list to fetch; the zero page is all of it.
type page struct {
	after    string
	limit    int
	snapshot snapshotID
}

func (p *page) declare(f *flag.FlagSet) {
	f.StringVar(&p.after, "after", "", "List only the keys that sort after this key.")
	f.IntVar(&p.limit, "limit", 0, "Maximum number of keys to list. 0 lists all keys.")
	p.snapshot.registerFlags(f)
}

// list fetches the page of the keys below path; nil is none.
func (p *page) list(ctx context.Context, c *call, client *api.Client, path string) (*api.Secret, error) {
	if *p == (page{}) {
		return client.Logical().ListWithContext(ctx, path)
	}
	return p.read(ctx, c, client, path, "list")
}

// read fetches the page by a GET that is a list, or a scan, in its query.
func (p *page) read(ctx context.Context, c *call, client *api.Client, path, verb string) (*api.Secret, error) {
	query := p.snapshot.addTo(map[string][]string{verb: {"true"}}, c, path)
	if p.after != "" {
		query["after"] = []string{p.after}
	}
	if p.limit != 0 {
		query["limit"] = []string{strconv.Itoa(p.limit)}
	}
	secret, err := client.Logical().ReadWithDataWithContext(ctx, path, query)
	if isStatus(err, http.StatusNotFound) {
		return nil, nil
	}
	return secret, err
}

// snapshotID is the -snapshot-id flag of a read command. Empty selects the live data.
type snapshotID string

func (id *snapshotID) registerFlags(f *flag.FlagSet) {
	f.StringVar((*string)(id), "snapshot-id", "",
		"Read from the loaded snapshot that has this `ID`. With this flag, your token also needs the recover capability.")
}

// addTo adds the snapshot's ID to query, which may be nil.
func (id snapshotID) addTo(query map[string][]string, c *call, path string) map[string][]string {
	if id == "" {
		return query
	}

	alsoNeeds(c, path, "recover")
	if query == nil {
		query = map[string][]string{}
	}
	query["read_snapshot_id"] = append(query["read_snapshot_id"], string(id))
	return query
}
