package sys

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// counterRoutes serve sys/internal/counters (https://developer.hashicorp.com/vault/api-docs/system/internal-counters).
// Monthly client counts matter only for licensing, so they are not kept.
func counterRoutes() []engine.Route {
	never := engine.Answers{engine.Read: engine.Never{}, engine.Update: engine.Never{}}
	return []engine.Route{
		{
			Path:    "internal/counters/entities",
			Help:    "Count the entities.",
			Answers: engine.Answers{engine.Read: counted[entityCounter]{}},
			AnyNode: true,
			Read:    call.Handle(countEntities),
		},
		{
			Path:    "internal/counters/tokens",
			Help:    "Count the service tokens.",
			Answers: engine.Answers{engine.Read: counted[tokenCounter]{}},
			AnyNode: true,
			Read:    call.Handle(countTokens),
		},
		{
			Path:    "internal/counters/{rest...}",
			Help:    "Clients and requests are not counted.",
			Fields:  []engine.Field{{Name: "rest", Help: "Any path."}},
			Answers: never,
			Read:    notCounted,
			Write:   notCounted,
		},
	}
}

type counted[T any] struct {
	Counters T `json:"counters"`
}

type total struct {
	Total int `json:"total"`
}

type entityCounter struct {
	Entities total `json:"entities"`
}

type tokenCounter struct {
	Tokens total `json:"service_tokens"`
}

func countEntities(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	ids, err := c.Identities.EntityIDs(ctx, c.Tx)
	return countResponse("entities", len(ids)), err
}

func countTokens(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	accessors, err := c.Tokens.Accessors(ctx, c.Tx, "", 0, c.Issuers)
	return countResponse("service_tokens", len(accessors)), err
}

func countResponse(name string, n int) *engine.Response {
	return &engine.Response{Data: map[string]any{"counters": map[string]any{name: map[string]any{"total": n}}}}
}

func notCounted(context.Context, *engine.Request) (*engine.Response, error) {
	return nil, engine.Errorf(engine.NotFound, "this server does not count clients, because it has no per-client licensing; "+
		"see sys/metrics for counts of requests, tokens and leases")
}
