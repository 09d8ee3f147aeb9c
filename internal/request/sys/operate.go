package sys

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

func operateRoutes(node Node) []engine.Route {
	nothing := engine.Answers{engine.Update: engine.Nothing{}}
	return []engine.Route{
		{Path: "seal", Help: "Seal this node.", Answers: nothing, Sudo: true, External: true, Write: func(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
			return nil, node.Seal(ctx)
		}},
		{Path: "step-down", Help: "Step down, so that another node becomes the active node.", Answers: nothing, Sudo: true, External: true, Write: func(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
			return nil, node.StepDown(ctx)
		}},
	}
}
