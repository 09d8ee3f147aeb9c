package freeport

import (
	"net"
	"testing"
)

func TestReservedAndBusyPortsAreNotHandedOut(t *testing.T) {
	reserved := Port(t)
	busy, release, err := Reserve()
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", loopback(busy+1))
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	release()
	port, release, err := Reserve(reserved, busy)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if port == reserved || port == busy {
		t.Errorf("got port %d; %d is reserved, and %d is in use", port, reserved, busy+1)
	}
}
