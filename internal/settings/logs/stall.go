package logs

import (
	"bytes"
	"errors"
	"io"
	"time"
)

// stallLimit is how long a line may wait for the log file.
const stallLimit = time.Second

var errStalled = errors.New("the disk of log_file is stalled")

// stallGuard drops lines while a write hangs. A stalled disk would otherwise stop every goroutine that logs, and so the failover.
// The stream still gets those lines. The logger makes one call at a time.
type stallGuard struct {
	file    io.Writer
	writing chan struct{} // full during a write
}

func newStallGuard(file io.Writer) stallGuard { return stallGuard{file, make(chan struct{}, 1)} }

// Write implements io.Writer.
func (g stallGuard) Write(line []byte) (int, error) {
	select {
	case g.writing <- struct{}{}:
	default:
		return 0, errStalled
	}

	line = bytes.Clone(line) // the logger reuses its buffer
	result := make(chan error, 1)
	go func() { // exits when the disk responds
		_, err := g.file.Write(line)
		<-g.writing
		result <- err
	}()

	select {
	case err := <-result:
		if err != nil {
			return 0, err
		}
		return len(line), nil
	case <-time.After(stallLimit):
		return 0, errStalled
	}
}
