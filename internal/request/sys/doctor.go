package sys

import (
	"context"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/engine"
)

func doctorRoutes(report func(ctx context.Context, cached bool) (doctor.Report, error)) []engine.Route {
	return []engine.Route{{
		Path: "doctor",
		Help: "Check whether the cluster is safe: its nodes, seals, backups, keys, audit devices and resources.",
		Fields: []engine.Field{
			{Name: "cached", Type: engine.Bool, Help: "Reuse recent checks of buckets, seals and audit devices. Set this when you poll."},
		},
		Answers: engine.Answers{engine.Read: doctor.Report{}},
		Read: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			if report == nil {
				return nil, engine.Invalidf("this server has no cluster to check")
			}

			r, err := report(ctx, req.Data.Bool("cached"))
			if err != nil {
				return nil, err
			}
			return &engine.Response{Data: r}, nil
		},
	}}
}
