package lockout

import "net/netip"

// publicSources is how many sources can use up their attempts before a name is locked for the whole public listener.
const publicSources = 10

// Login is one attempt to log in.
//
// Anyone can reach a public listener, so a failure there locks the name only for its source. Many failures lock it for the
// whole listener, which bounds guessing from many addresses. They never lock it elsewhere, so the owner keeps a way in.
type Login struct {
	guard    *Guard
	name     Name
	config   Config
	counters []counter // those that a failure raises, the narrowest first
}

type counter struct {
	name   Name
	config Config
}

// Login returns an attempt of n. publicSource is the client's address on a public listener, and otherwise the zero Addr.
func (g *Guard) Login(n Name, c Config, publicSource netip.Addr) Login {
	l := Login{guard: g, name: n, config: c}
	if !publicSource.IsValid() {
		l.counters = []counter{{n, c}}
		return l
	}

	one, all := counter{n, c}, counter{n, c.withDefaults()}
	one.name.source = publicSource.String()
	all.name.source = "public"
	all.config.Threshold *= publicSources

	l.counters = []counter{one, all}
	return l
}

// Locked reports whether the attempt must be refused.
func (l Login) Locked() bool {
	for _, c := range l.counters {
		if l.guard.Locked(c.name, c.config) {
			return true
		}
	}
	return l.guard.Locked(l.name, l.config)
}

// CountFailure is Guard.CountFailure for the attempt.
func (l Login) CountFailure() (locked, lockedBefore bool) {
	for _, c := range l.counters {
		nowLocked, wasLocked := l.guard.CountFailure(c.name, c.config)
		if wasLocked {
			return false, true
		}
		locked = locked || nowLocked
	}
	return locked, false
}

// Passed is Guard.Passed for the attempt.
func (l Login) Passed() bool {
	for _, c := range l.counters {
		if !l.guard.Passed(c.name, c.config) {
			return false
		}
	}
	return true
}
