package templatelimit

import (
	"runtime"
	"time"
)

// Stopwatch measures the CPU time of one goroutine, which does not grow while the goroutine waits for a busy CPU.
// Only the goroutine that started it may use it.
type Stopwatch struct {
	start  time.Duration // the thread's CPU time
	used   time.Duration // at readAt
	readAt time.Time
}

// StartStopwatch locks the goroutine to its thread until Stop, because the kernel counts CPU time by thread.
func StartStopwatch() *Stopwatch {
	runtime.LockOSThread()
	return &Stopwatch{readAt: time.Now(), start: threadCPUTime()}
}

// Exceeds reports whether the goroutine has used more CPU time than limit.
func (s *Stopwatch) Exceeds(limit time.Duration) bool {
	// A thread's CPU time cannot grow faster than wall time, so most checks need no system call.
	if s.used+time.Since(s.readAt) < limit {
		return false
	}

	s.readAt = time.Now()
	s.used = threadCPUTime() - s.start
	return s.used > limit
}

// Stop returns the CPU time since the start.
func (s *Stopwatch) Stop() time.Duration {
	defer runtime.UnlockOSThread()
	return threadCPUTime() - s.start
}

// CollectGarbage runs the garbage collector and returns its cost. A Stopwatch misses that, because other threads do the work.
// Other processes inflate the wall time, and other goroutines inflate the process's CPU time, so the smaller one applies.
func CollectGarbage() time.Duration {
	start, startCPU := time.Now(), processCPUTime()
	runtime.GC()
	return min(time.Since(start), processCPUTime()-startCPU)
}
