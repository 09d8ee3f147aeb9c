package sys

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// eventRoutes declare sys/events/subscribe (https://developer.hashicorp.com/vault/docs/concepts/events) for authorization
// and help. Package httpapi serves the WebSocket.
func eventRoutes() []engine.Route {
	fields := []engine.Field{
		{Name: "type", Type: engine.String, Required: true, Help: `Event type, such as kv-v2/data-write. "*" is a wildcard.`},
		{Name: "json", Type: engine.Bool, Help: "Send CloudEvents as JSON instead of the protobuf message EventReceived."},
		{Name: "namespaces", Type: engine.StringList, Help: "Also receive events from the child namespaces that match these patterns. The request's namespace is always included. You can repeat this parameter."},
		{Name: "filter", Type: engine.String, Help: `Expression that events must match, such as data_path == "secret/data/app".`},
	}
	return []engine.Route{
		{
			Path: "events/subscribe/{type...}", Fields: fields, Answers: engine.Answers{engine.Read: engine.Never{}}, Read: notWebSocket,
			Help: "Subscribe to events over a WebSocket. Each message contains one event.",
		},
		{
			Path: "events/follow/{type...}", Fields: fields, Answers: engine.Answers{engine.Read: engine.Never{}}, Read: notWebSocket, Self: true,
			Help: "Subscribe to changes in the data that the calling token can read. Unlike events/subscribe, this endpoint requires no additional policy.",
		},
	}
}

// notWebSocket refuses an authorized subscriber that uses plain HTTP.
func notWebSocket(context.Context, *engine.Request) (*engine.Response, error) {
	return nil, engine.Invalidf("events are sent over a WebSocket: connect to this path with a ws:// or wss:// client, or use \"vault events subscribe\"")
}
