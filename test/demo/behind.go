package main

import (
	"context"
	"errors"
	"io"
	"runtime"
	"strings"
	"sync"
	"syscall"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// preparation makes Kubernetes and the operator ready behind the first steps.
type preparation struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when kube and err are final
	kube   kubernetes
	err    error

	screen io.Writer
	mu     sync.Mutex
	last   string // what it reported last
	shown  bool   // whether somebody waits for it, and sees what it reports
	held   string // warnings that it reported before that
}

// warningPrefix begins a report that the reader must see, even if later ones replace it.
const warningPrefix = "warning: "

// prepare begins. The programs that it starts have less priority than the servers, which would miss their heartbeats.
func (d *demo) prepare(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	p := &preparation{cancel: cancel, done: make(chan struct{}), screen: d.screen}
	d.preparation = p
	go func() {
		defer close(p.done)
		runtime.LockOSThread() // for good: the thread, whose priority its programs inherit, ends with this function
		p.err = syscall.Setpriority(syscall.PRIO_PROCESS, 0, 10)
		if p.err == nil {
			p.kube, p.err = d.choose(ctx, p, d.dir)
		}
		if p.err == nil {
			_, p.err = cluster.BuildOperator(ctx, p)
		}
	}()
}

// Write receives progress reports. Until the demo waits for them, it keeps only warnings and the latest report.
func (p *preparation) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.shown:
		return p.screen.Write(text)
	case strings.HasPrefix(string(text), warningPrefix):
		p.held, p.last = p.held+string(text), ""
	default:
		p.last = strings.TrimSpace(string(text))
	}
	return len(text), nil
}

// show prints the warnings so far and, if work is still running, the latest report. Later reports are printed at once.
func (p *preparation) show() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shown = true
	text := p.held
	if !p.ready() && p.last != "" {
		text += p.last + "\n"
	}
	if text == "" {
		return nil
	}
	_, err := io.WriteString(p.screen, text)
	return err
}

// ready is whether there is nothing to wait for.
func (p *preparation) ready() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// abandon ends the preparation, and waits until its programs have ended.
func (p *preparation) abandon() {
	p.cancel()
	<-p.done
}

// awaitKubernetes waits for the preparation.
func (d *demo) awaitKubernetes(ctx context.Context) error {
	p := d.preparation
	if err := p.show(); err != nil {
		return err
	}
	return d.during("programs", "still compiling; meanwhile the web UI is yours", func() (string, error) {
		select {
		case <-p.done:
			d.kube = p.kube
			return "Kubernetes and the operator", p.err
		case <-ctx.Done():
			return "", errors.New("interrupted")
		}
	})
}
