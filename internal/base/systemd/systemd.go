// Package systemd reports the state of this process to systemd, as sd_notify(3) describes. Outside a unit with Type=notify or
// Type=notify-reload, it does nothing.
package systemd

import (
	"fmt"
	"net"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

// ExtendTimeout asks systemd to wait at least d for Ready.
func ExtendTimeout(logger hclog.Logger, d time.Duration) {
	notify(logger, fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", d.Microseconds()))
}

// Ready reports that the start or a reload has finished.
func Ready(logger hclog.Logger) { notify(logger, "READY=1") }

// Reloading reports that a reload has begun. Ready must follow even if the reload fails, or "systemctl reload" hangs.
func Reloading(logger hclog.Logger) {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // fails only for an unknown clock
	notify(logger, fmt.Sprintf("RELOADING=1\nMONOTONIC_USEC=%d", now.Nano()/1000))
}

// Stopping reports that the shutdown has begun.
func Stopping(logger hclog.Logger) { notify(logger, "STOPPING=1") }

// sendTimeout keeps a full socket from blocking a reload or a shutdown.
const sendTimeout = 5 * time.Second

func notify(logger hclog.Logger, state string) {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return
	}

	if err := send(path, state); err != nil {
		logger.Warn("cannot notify systemd: check NOTIFY_SOCKET", "state", state, "error", err)
	}
}

func send(path, state string) error {
	conn, err := net.Dial("unixgram", path)
	if err != nil {
		return err
	}
	defer conn.Close()

	_ = conn.SetWriteDeadline(time.Now().Add(sendTimeout)) // fails only after Close
	_, err = conn.Write([]byte(state))
	return err
}
