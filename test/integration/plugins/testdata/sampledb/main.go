// Sampledb is a database plugin on Vault's SDK, for the tests in test/integration/plugins.
//
// The connection's parameter "dir" names the directory that is the database:
//
//	users/   one file for each user, which holds its password
//	events   one line of JSON for each call
//	fault    written by a test: what goes wrong in the next matching call
//	release  written by a test: lets a waiting call continue
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	dbplugin "github.com/hashicorp/vault/sdk/database/dbplugin/v5"
)

var label = flag.String("label", "user", "prefix of usernames, which tells registrations apart")

func main() {
	flag.Parse()
	dbplugin.ServeMultiplex(func() (any, error) { return &database{}, nil })
}

type database struct {
	dir, username, password string
	noReuse                 bool // refuse to set the current password again
}

func (d *database) Type() (string, error) { return "sampledb", nil }

func (d *database) Close() error { return nil }

func (d *database) Initialize(_ context.Context, req dbplugin.InitializeRequest) (dbplugin.InitializeResponse, error) {
	d.dir, _ = req.Config["dir"].(string)
	d.username, _ = req.Config["username"].(string)
	d.password, _ = req.Config["password"].(string)
	d.noReuse = req.Config["no_reuse"] == true
	if d.dir == "" {
		return dbplugin.InitializeResponse{}, errors.New("dir is missing")
	}
	req.Config["added"] = "by the plugin"
	return dbplugin.InitializeResponse{Config: req.Config}, d.call("Initialize", "", func() error {
		if !req.VerifyConnection || req.Config["no_login"] == true {
			return nil
		}
		return d.login()
	})
}

func (d *database) NewUser(_ context.Context, req dbplugin.NewUserRequest) (dbplugin.NewUserResponse, error) {
	name := *label + "-" + rand.Text()
	return dbplugin.NewUserResponse{Username: name}, d.change("NewUser", req.Password, func() error {
		return os.WriteFile(d.userFile(name), []byte(req.Password), 0o600)
	})
}

func (d *database) UpdateUser(_ context.Context, req dbplugin.UpdateUserRequest) (dbplugin.UpdateUserResponse, error) {
	if req.Password == nil {
		return dbplugin.UpdateUserResponse{}, d.change("Renew", "", func() error { return nil })
	}
	password := req.Password.NewPassword
	return dbplugin.UpdateUserResponse{}, d.change("UpdateUser", password, func() error {
		current, err := os.ReadFile(d.userFile(req.Username))
		if err != nil {
			return errors.New("no such user")
		}
		if d.noReuse && string(current) == password {
			return errors.New("a password cannot be reused")
		}
		return os.WriteFile(d.userFile(req.Username), []byte(password), 0o600)
	})
}

func (d *database) DeleteUser(_ context.Context, req dbplugin.DeleteUserRequest) (dbplugin.DeleteUserResponse, error) {
	return dbplugin.DeleteUserResponse{}, d.change("DeleteUser", "", func() error { return os.RemoveAll(d.userFile(req.Username)) })
}

func (d *database) userFile(name string) string { return filepath.Join(d.dir, "users", name) }

func (d *database) login() error {
	if stored, _ := os.ReadFile(d.userFile(d.username)); string(stored) != d.password {
		return fmt.Errorf("%s cannot log in with %s", d.username, d.password)
	}
	return nil
}

// change is call for an effect that needs a login.
func (d *database) change(method, password string, effect func() error) error {
	return d.call(method, password, func() error {
		if err := d.login(); err != nil {
			return err
		}
		return effect()
	})
}

// call records a call, and runs its effect with the fault that a test has ordered: "METHOD before|after exit|fail|wait".
func (d *database) call(method, password string, effect func() error) error {
	d.record(method, password)
	path := filepath.Join(d.dir, "fault")
	text, _ := os.ReadFile(path)
	fault := strings.Fields(string(text))
	if len(fault) != 3 || fault[0] != method || os.Remove(path) != nil {
		return effect()
	}
	if fault[1] == "after" {
		check(effect())
		effect = func() error { return nil }
	}
	d.record("fault", "")
	switch fault[2] {
	case "exit":
		os.Exit(3)
	case "fail": // a careless plugin quotes its secrets
		return fmt.Errorf("refused %q for %s:%s", password, d.username, d.password)
	}
	for deadline := time.Now().Add(5 * time.Minute); os.Remove(filepath.Join(d.dir, "release")) != nil; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			panic("the test never released the call")
		}
	}
	return effect()
}

func (d *database) record(kind, password string) {
	file, err := os.OpenFile(filepath.Join(d.dir, "events"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	check(err)
	defer file.Close()
	check(json.NewEncoder(file).Encode(map[string]any{"Kind": kind, "PID": os.Getpid(), "Config": map[string]string{"new_password": password}}))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
