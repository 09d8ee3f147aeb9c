package render

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

// readWait limits how long template commands wait for secrets that are still being read. When several secrets change together, the
// wait lets a command run once for all of them.
const readWait = 5 * time.Second

// command is a template's command. It runs after the template's file has changed. Templates with the same command share one instance.
type command struct {
	args      []string
	env       map[string]string
	timeout   time.Duration
	templates []*templateState
	limiter   throttle.Limiter
	due       bool
	postponed bool // the postponement was logged
	inherited bool // a reload happened while the command was waiting to run; run it after any of its templates is rendered
}

func (r *Renderer) addCommand(p *templateState, server config.Server) {
	if len(p.Command) == 0 {
		return
	}

	args, _ := child.Args(p.Command)
	i := slices.IndexFunc(r.commands, func(c *command) bool { return slices.Equal(c.args, args) })
	if i < 0 {
		i = len(r.commands)
		r.commands = append(r.commands, &command{
			args:    args,
			env:     server.Environment(),
			limiter: throttle.Limiter{Policy: throttle.Restarts()},
		})
	}

	p.command = r.commands[i]
	p.command.templates = append(p.command.templates, p)
	p.command.timeout = max(p.command.timeout, p.CommandTimeout)
}

// Inherit takes over the previous renderer's pending commands after a reload. Their templates are already rendered, so no file change
// would trigger them.
func (r *Renderer) Inherit(previous *Renderer) {
	for _, c := range r.commands {
		c.inherited = slices.ContainsFunc(previous.commands, func(old *command) bool {
			pending := old.due || old.inherited
			return pending && slices.Equal(old.args, c.args)
		})
	}
}

func (r *Renderer) hasDueCommand() bool {
	return slices.ContainsFunc(r.commands, func(c *command) bool { return c.due })
}

// runCommands runs the commands that are due, in the order of the configuration. A command that exceeds its rate limit is
// postponed. Files are still written in the meantime, and the postponed command then runs once for all of those changes.
func (r *Renderer) runCommands(ctx context.Context) {
	if !r.hasDueCommand() {
		return
	}

	if r.readWaitStart.IsZero() {
		r.readWaitStart = time.Now()
	}
	if r.store.hasPendingReads() {
		if timedOut := r.dueOrSchedule(r.readWaitStart.Add(readWait)); !timedOut {
			return
		}
	}
	r.readWaitStart = time.Time{}

	for _, c := range r.commands {
		if !c.due || ctx.Err() != nil || r.blockingTemplate(c) != nil {
			continue
		}

		if delay := c.limiter.Delay(); delay > 0 {
			r.dueOrSchedule(time.Now().Add(delay))
			if !c.postponed {
				r.logger.Warn("a rendered file changes too often: postponing its template's command",
					"destination", c.templates[0].Destination, "next run in", delay.Round(time.Millisecond))
			}
			c.postponed = true
			continue
		}

		r.run(c)
	}
}

// blockingTemplate returns a template that must be written before c may run, or nil. Such a template belongs to c or shares a secret
// with one that does. Its file is outdated, because its wait period has not ended or a write failed.
func (r *Renderer) blockingTemplate(c *command) *templateState {
	for _, p := range r.templates {
		outdated := p.stale || p.pending != nil
		isRelated := func(own *templateState) bool { return own == p || own.sharesSecret(p) }
		if outdated && slices.ContainsFunc(c.templates, isRelated) {
			return p
		}
	}
	return nil
}

// flushCommands runs the commands that are still due when Run stops. They would not run after a restart, because the agent would
// find the files already up to date.
func (r *Renderer) flushCommands() {
	for _, p := range r.templates {
		if p.stale && r.hasDueCommand() {
			r.render(p) // skip the rest of the template's wait period
			if p.pending != nil {
				r.write(p)
			}
		}
	}

	for _, c := range r.commands {
		if !c.due {
			continue
		}
		if p := r.blockingTemplate(c); p != nil {
			r.logger.Error("a command was not run, because a file that it depends on could not be written",
				"destination", c.templates[0].Destination, "missing", p.name())
			continue
		}
		r.run(c)
	}
}

// run starts the command and, unless its timeout is 0, waits for it. Reloading or stopping the agent does not interrupt the command,
// because an interrupted command would never be retried.
func (r *Renderer) run(c *command) {
	c.due, c.postponed = false, false
	defer c.limiter.Record()
	if err := child.Run(c.args, c.env, c.timeout); err != nil {
		r.logger.Error("the template's command failed", "destination", c.templates[0].Destination, "error", err)
	}
}
