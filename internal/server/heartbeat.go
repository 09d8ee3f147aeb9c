package server

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/doctor/heartbeat"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/settings"
)

// setHeartbeat never fails, because a mistake in monitoring must not cause an outage. The log and the doctor report it.
func (c *Config) setHeartbeat(f settings.Field) error {
	if err := decodeHeartbeat(&c.Heartbeat, f); err != nil {
		c.Heartbeat.Mistake = err.Error()
	}
	return nil
}

func decodeHeartbeat(h *heartbeat.Config, f settings.Field) error {
	body, ok := f.Value.(*settings.Block)
	if !ok {
		return f.Errorf(`expected a block: heartbeat { url = "…" }`)
	}

	known := settings.Setters{
		"url":         settings.Parsed(&h.URL, parseHeartbeatSource),
		"failure_url": settings.Parsed(&h.FailureURL, parseHeartbeatSource),
		"interval":    settings.Parsed(&h.Interval, parseHeartbeatInterval),
		"optional":    settings.Boolean(&h.Optional),
	}

	// This decoder's warnings are dropped. They quote unknown names, and a label may be the URL.
	if err := new(settings.Decoder).Decode(body, known); err != nil {
		return err
	}
	for _, field := range body.Fields {
		if known[strings.ToLower(field.Name)] == nil {
			return fmt.Errorf("%s: unknown setting or label: use url, failure_url, interval or optional", field.At)
		}
	}

	if h.URL == "" && h.FailureURL == "" {
		return f.Errorf("set url, failure_url or both")
	}
	return nil
}

func parseHeartbeatSource(text string) (heartbeat.Source, error) {
	return heartbeat.Source(strings.TrimSpace(text)), nil
}

func parseHeartbeatInterval(text string) (time.Duration, error) {
	interval, err := engine.ParseDuration(text)
	if err != nil {
		return 0, err
	}
	if interval < heartbeat.MinInterval {
		return 0, errors.New("must be at least one second")
	}
	return interval, nil
}

func (d *decoder) warnOfHeartbeat(c *Config) {
	if err := c.Heartbeat.Check(); err != nil {
		d.Warnf("the heartbeat is misconfigured: %v", err)
	}
}

// newHeartbeat returns a sender that follows reloads of the configuration.
func (s *running) newHeartbeat() *heartbeat.Sender {
	isProduction := !s.opts.Dev && !s.config.isTrial()
	if !isProduction && s.config.Heartbeat != (heartbeat.Config{}) {
		s.logger.Info("the heartbeat is off in development and trial mode")
	}

	config := func() heartbeat.Config { return s.applied.Load().Heartbeat }
	return heartbeat.New(config, s.logger.Named("heartbeat"))
}
