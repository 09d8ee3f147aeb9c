package tcpport

import (
	"errors"
	"net"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestCloseFreesThePortWhileAChildHasTheSocket(t *testing.T) {
	address := freeport.Addr(t)
	first, err := Listen(address)
	if err != nil {
		t.Fatal(err)
	}

	inherited, err := first.(listener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer inherited.Close()

	accepted := make(chan error)
	go func() {
		_, err := first.Accept()
		accepted <- err
	}()
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-accepted; !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept returned %v, want net.ErrClosed", err)
	}

	second, err := Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()

	if err := first.Close(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a second Close returned %v, want net.ErrClosed", err)
	}
}
