package sys

import (
	"context"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/doctor"
)

func doctorRoutes(report func(context.Context) (doctor.Report, error)) []engine.Route {
	return []engine.Route{{
		Path: "doctor", Help: "Check whether the cluster is safe: its nodes, seals, backups, keys, audit devices and resources.",
		Answers: engine.Answers{engine.Read: doctor.Report{}},
		Read: func(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
			if report == nil {
				return nil, engine.Invalidf("this server has no cluster to check")
			}
			r, err := report(ctx)
			if err != nil {
				return nil, err
			}
			return &engine.Response{Data: r}, nil
		},
	}}
}
