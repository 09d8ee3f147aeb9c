package main

import (
	"io"
	"net"
	"slices"
	"time"
)

// relayWithDelay relays each connection of ln to target, until ln is closed.
// A round trip takes that much longer. The bandwidth is not limited.
func relayWithDelay(ln net.Listener, target string, roundTrip time.Duration) {
	for {
		client, err := ln.Accept()
		if err != nil {
			return
		}

		server, err := net.Dial("tcp", target)
		if err != nil { // the node is down
			client.Close()
			continue
		}

		// Both exit when either side closes.
		go copyWithDelay(server, client, roundTrip/2)
		go copyWithDelay(client, server, roundTrip/2)
	}
}

// copyWithDelay writes each piece of from to the other connection after delay. It then closes that connection.
func copyWithDelay(to io.WriteCloser, from io.Reader, delay time.Duration) {
	type piece struct {
		data []byte
		due  time.Time
	}

	inFlight := make(chan piece, 1024)
	go func() {
		defer to.Close()
		for p := range inFlight {
			time.Sleep(time.Until(p.due))
			_, _ = to.Write(p.data) // after an error, the opposite direction closes from
		}
	}()

	defer close(inFlight)
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		inFlight <- piece{slices.Clone(buffer[:n]), time.Now().Add(delay)}
	}
}
