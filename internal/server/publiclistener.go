package server

import "fmt"

// publicListener is the type of a listener that faces the internet.
const publicListener = "public"

func (l Listener) isPublic() bool { return l.PublicAddress != "" }

// publicAddress returns the address of the first public listener, or "".
func (c *Config) publicAddress() string {
	for _, l := range c.Listeners {
		if l.isPublic() {
			return l.PublicAddress
		}
	}
	return ""
}

// checkPublic refuses settings that would let anyone use key shares, metrics or profiles on a public listener.
func (l Listener) checkPublic() error {
	opensCeremony := l.UnauthenticatedRekey || l.UnauthenticatedGenerateRoot
	opensInspection := l.UnauthenticatedMetrics || l.UnauthenticatedPprof || l.UnauthenticatedInFlight
	opensAny := opensCeremony || opensInspection
	if l.isPublic() && opensAny {
		return fmt.Errorf("%s: listener: a public listener cannot allow access without a token: "+
			"move its disable_unauthed_… and unauthenticated_… settings to another listener", l.at)
	}
	return nil
}

// checkFirstListener refuses a public listener as the node's own address, because other nodes could not join there.
func (c *Config) checkFirstListener() error {
	if l, _ := c.FirstTCP(); l.isPublic() {
		return fmt.Errorf("%s: listener: the first TCP listener is for other nodes and for setup, so it cannot be public: "+
			`add listener "tcp" before it`, l.at)
	}
	return nil
}
