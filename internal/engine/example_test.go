package engine_test

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// greetings is a whole secrets engine. A line in internal/server/builtin.go would offer its Factory to `vault secrets enable`.
type greetings struct{}

func (greetings) Routes() []engine.Route {
	return []engine.Route{{
		Path: "greet/{name}", Help: "How to greet somebody.",
		Fields: []engine.Field{{Name: "name", Help: "Whom."}, {Name: "words", Help: "What to say."}},
		Write: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
			req.Storage.Put(req.Data.String("name"), []byte(req.Data.String("words")))
			return nil, nil
		},
		Read: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			entry, err := req.Storage.Get(ctx, req.Data.String("name"))
			if err != nil || !entry.Exists() {
				return nil, err
			}
			return &engine.Response{Data: map[string]any{"words": string(entry.Value)}}, nil
		},
	}}
}

// The server does the same with a request, after it has checked the caller's token and policies.
func Example() {
	router, err := engine.NewRouter(greetings{}.Routes())
	if err != nil {
		panic(err)
	}
	tx := storage.Begin(storage.NewMem())
	serve := func(op engine.Operation, body string) *engine.Response {
		route, params, _ := router.Match(op, "greet/ada")
		data, _, _ := engine.Decode(route.Fields, []byte(body), nil, params)
		resp, _ := route.Handler(op)(context.Background(), &engine.Request{Operation: op, Storage: tx.View("mount/"), Data: data})
		return resp
	}
	serve(engine.Update, `{"words": "Good morning"}`)
	fmt.Println(serve(engine.Read, "").Data)
	// Output: map[words:Good morning]
}
