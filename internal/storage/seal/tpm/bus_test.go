//go:build services

package tpm

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"path/filepath"
	"sync"
	"testing"

	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// interceptor gets each command, and a function that runs one in the TPM. It returns the response; nil disconnects.
type interceptor func(command []byte, send func([]byte) []byte) []byte

// bus is a proxy between a seal and swtpm, which records the traffic and can change it.
type bus struct {
	socket, upstream string

	mu        sync.Mutex // held during each command
	intercept interceptor
	traffic   [][]byte // commands and responses in turn
}

func newBus(t testing.TB, upstream string) *bus {
	t.Helper()
	dir := socketdir.New(t)
	b := &bus{socket: filepath.Join(dir, "socket"), upstream: upstream}
	listener, err := net.Listen("unix", b.socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			b.serve(client)
		}
	}()
	return b
}

// set replaces the interceptor, and returns the traffic since the last call.
func (b *bus) set(intercept interceptor) (traffic [][]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	traffic, b.traffic, b.intercept = b.traffic, nil, intercept
	return traffic
}

func (b *bus) serve(client io.ReadWriteCloser) {
	defer client.Close()
	var upstream net.Conn
	send := func(command []byte) []byte {
		if upstream == nil {
			upstream, _ = net.Dial("unix", b.upstream)
		}
		if upstream == nil {
			return nil
		}
		_, _ = upstream.Write(command) // a failure shows in the read
		return readMessage(upstream)
	}
	for command := readMessage(client); command != nil; command = readMessage(client) {
		response := b.exchange(command, send)
		_, err := client.Write(response)
		if err != nil || len(response) < headerSize || int64(binary.BigEndian.Uint32(response[2:])) != int64(len(response)) {
			break
		}
	}
	if upstream != nil {
		upstream.Close()
	}
}

func (b *bus) exchange(command []byte, send func([]byte) []byte) (response []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.intercept != nil {
		response = b.intercept(command, send)
	} else {
		response = send(command)
	}
	b.traffic = append(b.traffic, command, response)
	return response
}

func readMessage(r io.Reader) []byte {
	message := make([]byte, maxResponse)
	if _, err := io.ReadFull(r, message[:headerSize]); err != nil {
		return nil
	}
	message = message[:binary.BigEndian.Uint32(message[2:])]
	if _, err := io.ReadFull(r, message[headerSize:]); err != nil {
		return nil
	}
	return message
}

func commandCode(command []byte) tpm2.TPMCC { return tpm2.TPMCC(binary.BigEndian.Uint32(command[6:])) }

func errorResponse(code tpm2.TPMRC) []byte {
	return binary.BigEndian.AppendUint32([]byte{0x80, 1, 0, 0, 0, headerSize}, uint32(code))
}

// on applies intercept to one kind of command.
func on(code tpm2.TPMCC, intercept interceptor) interceptor {
	return func(command []byte, send func([]byte) []byte) []byte {
		if commandCode(command) == code {
			return intercept(command, send)
		}
		return send(command)
	}
}

// changeResponse changes the response to the nth command, counted from 0.
func changeResponse(n int, change func([]byte) []byte) interceptor {
	return func(command []byte, send func([]byte) []byte) []byte {
		response := send(command)
		if n--; n == -1 {
			return change(bytes.Clone(response))
		}
		return response
	}
}

// commands returns the recorded commands of one kind.
func commands(traffic [][]byte, code tpm2.TPMCC) (found [][]byte) {
	for i := 0; i < len(traffic); i += 2 {
		if commandCode(traffic[i]) == code {
			found = append(found, traffic[i])
		}
	}
	return found
}
