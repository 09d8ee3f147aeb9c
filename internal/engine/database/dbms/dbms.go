// Package dbms is what the engine and a kind of database exchange, and the helpers that the kinds share.
package dbms

import (
	"fmt"
	"io"
	"time"
)

// Secret is a password or a key, which does not print.
type Secret string

// Format implements fmt.Formatter.
func (Secret) Format(f fmt.State, _ rune) { io.WriteString(f, "[secret]") }

// Settings are those of one connection.
type Settings struct {
	// URL is the connection_url, with {{username}} and {{password}} in their places.
	URL                  string
	Username             string
	Password             Secret
	CA, Certificate, Key Secret // PEM; "": none
	// Escaped: Username and Password are as they stand in a URL (disable_escaping). MySQL needs no escaping, and ignores it.
	Escaped bool
	// Hash: passwords that are set leave hashed, as password_authentication=scram-sha-256 has it.
	Hash        bool
	MaxOpen     int // connections; under 0: unlimited
	MaxIdle     int // of these, unused; under 0: none
	MaxLifetime time.Duration
	Redis       Redis
	MySQL       MySQL
	Plugin      Plugin
}

// Plugin holds the settings that only a plugin has.
type Plugin struct {
	Name, Version string
	Config        Secret // JSON, without URL, Username and Password
}

// MySQL holds the settings that only MySQL and MariaDB have. Settings.Key holds their client certificate too.
type MySQL struct {
	ServerName string
	SkipVerify bool
}

// Redis holds the settings that only Redis and Valkey have.
type Redis struct {
	Host             string
	Port             int
	TLS, InsecureTLS bool
	// Persistence is persistence_mode: how the server is made to save its users.
	Persistence string
	// SingleNode accepts a server that has replicas or is part of a cluster.
	SingleNode bool
	// SaveOptional accepts a denied ACL SAVE, because the connection has never been allowed to run it.
	SaveOptional bool
}

// Durability is what a restart or failover of the database would lose.
type Durability struct {
	Warnings []string
	// RootRisk is why the connection's own password must not be rotated; "": it may be.
	RootRisk string
}

// Values are what statements name.
type Values struct {
	Name       string // {{name}} and {{username}}
	Password   Secret // {{password}}
	Expiration time.Time
	Accounts   []string // the MySQL accounts that a static role's default rotation changes
}

// Failure is why a database did not do what it was asked.
type Failure struct {
	Text string // for people; it holds no secret, and nothing of the connection's settings
	// Doubt: it may have happened all the same.
	Doubt bool
	// Applied: an earlier statement has set the password, at least for one account.
	Applied bool
	// Rejected: the database responded to a statement with an error. With Doubt, earlier statements may have applied.
	Rejected bool
	// Login: the database takes the user name and password of the connection no more.
	Login bool
	// Taken: a user that was to be made was there before. Nothing was done.
	Taken bool
	// NotStarted: no creation statement was sent, so a user of that name is somebody else's.
	NotStarted bool
}

func (f *Failure) Error() string { return f.Text }
