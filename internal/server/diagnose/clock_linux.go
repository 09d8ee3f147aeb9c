package diagnose

import "golang.org/x/sys/unix"

func clockSynchronized() (bool, error) {
	state, err := unix.Adjtimex(new(unix.Timex)) // without modes, it only reads
	return state != unix.TIME_ERROR, err
}
