package diagnose

import "golang.org/x/sys/unix"

func clockSynchronized() (bool, error) {
	state, err := unix.Adjtimex(new(unix.Timex)) // read-only, because no modes are set
	return state != unix.TIME_ERROR, err
}
