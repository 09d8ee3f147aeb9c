package metrics

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

// Sink is a StatsD receiver.
type Sink struct {
	Network string // udp, tcp or unixgram
	Address string
	Dog     bool // it understands DogStatsD's tags
}

const (
	flushInterval  = time.Second
	gaugeInterval  = 10 * time.Second
	sendTimeout    = time.Second      // for a connection, and for all writes of one flush
	redialInterval = time.Minute      // datagram sinks must redial to notice a DNS change
	warnInterval   = 10 * time.Minute // between reports of a failing sink
	maxPacket      = 1400             // bytes, so that a datagram is not fragmented
)

// Push sends metrics to the sinks until ctx is done, then flushes. It drops what a sink does not accept in time, and calls warn.
func (r *Registry) Push(ctx context.Context, warn func(error)) {
	var sinks sync.WaitGroup
	for _, sink := range r.options.Sinks {
		sinks.Go(func() {
			p := &pusher{sink: sink, encoder: newStatsdEncoder(r, sink)}
			p.run(ctx, warn)
		})
	}
	sinks.Wait()
}

// pusher feeds one sink.
type pusher struct {
	sink    Sink
	encoder *statsdEncoder
	conn    net.Conn // nil until the next flush connects
	dialed  time.Time
}

func (p *pusher) run(ctx context.Context, warn func(error)) {
	defer p.disconnect()
	ticker := time.NewTicker(flushInterval)
	defer ticker.Stop()

	var gaugesSent, warnedAt time.Time
	for isFinalFlush := false; !isFinalFlush; {
		select {
		case <-ctx.Done():
			isFinalFlush = true
		case <-ticker.C:
		}

		lines := p.encoder.takeChanges()
		gaugesDue := time.Since(gaugesSent) >= gaugeInterval-flushInterval/2 // half a tick of slack, or jitter would add a whole tick
		if gaugesDue && !isFinalFlush {
			lines = append(lines, p.encoder.gauges()...)
			gaugesSent = time.Now()
		}

		if err := p.send(lines); err != nil {
			p.disconnect()
			if time.Since(warnedAt) >= warnInterval {
				warnedAt = time.Now()
				warn(fmt.Errorf("cannot send metrics to %s: check that the receiver is running: %w", p.sink.Address, err))
			}
		}
	}
}

func (p *pusher) disconnect() {
	if p.conn != nil {
		p.conn.Close()
		p.conn = nil
	}
}

func (p *pusher) send(lines []string) error {
	if len(lines) == 0 {
		return nil
	}

	if p.sink.Network != "tcp" && time.Since(p.dialed) >= redialInterval {
		p.disconnect()
	}
	if p.conn == nil {
		conn, err := net.DialTimeout(p.sink.Network, p.sink.Address, sendTimeout)
		if err != nil {
			return err
		}
		p.conn, p.dialed = conn, time.Now()
	}
	if err := p.conn.SetWriteDeadline(time.Now().Add(sendTimeout)); err != nil {
		return err
	}

	var packet []byte
	for i, line := range lines {
		packet = append(append(packet, line...), '\n')
		nextLineFits := i+1 < len(lines) && len(packet)+len(lines[i+1]) < maxPacket
		if !nextLineFits {
			if _, err := p.conn.Write(packet); err != nil {
				return err
			}
			packet = packet[:0]
		}
	}
	return nil
}
