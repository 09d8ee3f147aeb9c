// Redisdb is a database plugin on Vault's SDK, for the tests in test/integration/faults. Its database is a Redis.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"strings"

	dbplugin "github.com/hashicorp/vault/sdk/database/dbplugin/v5"
)

func main() {
	dbplugin.ServeMultiplex(func() (any, error) { return &database{}, nil })
}

type database struct{ address, username, password, prefix string }

func (d *database) Type() (string, error) { return "redisdb", nil }

func (d *database) Close() error { return nil }

func (d *database) Initialize(ctx context.Context, req dbplugin.InitializeRequest) (resp dbplugin.InitializeResponse, err error) {
	d.address, _ = req.Config["address"].(string)
	d.username, _ = req.Config["username"].(string)
	d.password, _ = req.Config["password"].(string)
	template, _ := req.Config["username_template"].(string)
	d.prefix, _, _ = strings.Cut(template, "{{")
	if req.VerifyConnection {
		err = d.run(ctx)
	}
	return dbplugin.InitializeResponse{Config: req.Config}, err
}

func (d *database) NewUser(ctx context.Context, req dbplugin.NewUserRequest) (dbplugin.NewUserResponse, error) {
	name := d.prefix + rand.Text()
	return dbplugin.NewUserResponse{Username: name}, d.run(ctx, "ACL SETUSER "+name+" on +@read >"+req.Password)
}

func (d *database) UpdateUser(ctx context.Context, req dbplugin.UpdateUserRequest) (resp dbplugin.UpdateUserResponse, err error) {
	if req.Password == nil {
		return resp, nil
	}
	return resp, d.run(ctx, "ACL SETUSER "+req.Username+" resetpass >"+req.Password.NewPassword)
}

func (d *database) DeleteUser(ctx context.Context, req dbplugin.DeleteUserRequest) (dbplugin.DeleteUserResponse, error) {
	return dbplugin.DeleteUserResponse{}, d.run(ctx, "ACL DELUSER "+req.Username)
}

// run logs in, and sends commands whose replies have one line.
func (d *database) run(ctx context.Context, commands ...string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", d.address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	replies := bufio.NewReader(conn)
	for _, command := range append([]string{"AUTH " + d.username + " " + d.password}, commands...) {
		if _, err := fmt.Fprint(conn, command, "\r\n"); err != nil {
			return err
		}
		reply, err := replies.ReadString('\n')
		if err != nil {
			return err
		}
		if reply[0] == '-' {
			return errors.New(strings.TrimSpace(reply[1:]))
		}
	}
	return nil
}
