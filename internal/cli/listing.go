package cli

import (
	"context"
	"flag"
	"net/http"
	"strconv"

	"github.com/hashicorp/vault/api"
)

// Page is the part of a list to fetch; the zero page is all of it.
type Page struct {
	After    string
	Limit    int
	Snapshot SnapshotID
}

func (p *Page) Declare(f *flag.FlagSet) {
	f.StringVar(&p.After, "after", "", "List only the keys that sort after this key.")
	f.IntVar(&p.Limit, "limit", 0, "Maximum number of keys to list. 0 lists all keys.")
	p.Snapshot.RegisterFlags(f)
}

// List fetches the page of the keys below path; nil is none.
func (p *Page) List(ctx context.Context, c *Call, client *api.Client, path string) (*api.Secret, error) {
	if *p == (Page{}) {
		return client.Logical().ListWithContext(ctx, path)
	}
	return p.Read(ctx, c, client, path, "list")
}

// Read fetches the page by a GET that is a list, or a scan, in its query.
func (p *Page) Read(ctx context.Context, c *Call, client *api.Client, path, verb string) (*api.Secret, error) {
	query := p.Snapshot.AddTo(map[string][]string{verb: {"true"}}, c, path)
	if p.After != "" {
		query["after"] = []string{p.After}
	}
	if p.Limit != 0 {
		query["limit"] = []string{strconv.Itoa(p.Limit)}
	}
	secret, err := client.Logical().ReadWithDataWithContext(ctx, path, query)
	if IsStatus(err, http.StatusNotFound) {
		return nil, nil
	}
	return secret, err
}

// SnapshotID is the -snapshot-id flag of a read command. Empty selects the live data.
type SnapshotID string

func (id *SnapshotID) RegisterFlags(f *flag.FlagSet) {
	f.StringVar((*string)(id), "snapshot-id", "",
		"Read from the loaded snapshot that has this `ID`. With this flag, your token also needs the recover capability.")
}

// AddTo adds the snapshot's ID to query, which may be nil.
func (id SnapshotID) AddTo(query map[string][]string, c *Call, path string) map[string][]string {
	if id == "" {
		return query
	}

	AlsoNeeds(c, path, "recover")
	if query == nil {
		query = map[string][]string{}
	}
	query["read_snapshot_id"] = append(query["read_snapshot_id"], string(id))
	return query
}
