package database

import (
	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/database/dbms"
)

// The plugin names of Vault and OpenBao. Either works with Redis and with Valkey.
const (
	redisPlugin  = "redis-database-plugin"
	valkeyPlugin = "valkey-database-plugin"
)

// redisConfig is the stored form of the parameters that only Redis has. ca_cert is stored as the connection's CA.
type redisConfig struct {
	Host        string `json:"host,omitempty"`
	Port        int    `json:"port,omitempty"`
	TLS         bool   `json:"tls,omitempty"`
	InsecureTLS bool   `json:"insecure_tls,omitempty"`
	Persistence string `json:"persistence,omitempty"`
	SingleNode  bool   `json:"single_node,omitempty"`
}

// RedisDetails are the Details of a connection to Redis or Valkey.
type RedisDetails struct {
	Host        string `json:"host,omitempty"`
	Port        int    `json:"port,omitempty"`
	TLS         bool   `json:"tls,omitempty"`
	InsecureTLS bool   `json:"insecure_tls,omitempty"`
	CACert      string `json:"ca_cert,omitempty"`
	Persistence string `json:"persistence_mode,omitempty" enum:"auto,aclfile,rewrite,none"`
	SingleNode  bool   `json:"single_node,omitempty"`
}

func redisFields() []engine.Field {
	return []engine.Field{
		{Name: "host", Help: "Redis and Valkey: host name or IP address."},
		{Name: "port", Type: engine.Int, Help: "Redis and Valkey: TCP port."},
		{Name: "tls", Type: engine.Bool, Help: "Redis and Valkey: connect with TLS."},
		{Name: "insecure_tls", Type: engine.Bool, Help: "Redis and Valkey: do not verify the server's certificate."},
		{Name: "ca_cert", Help: "Redis and Valkey: CA of the server's certificate, in PEM."},
		{Name: "persistence_mode", Enum: []string{"auto", "aclfile", "rewrite", "none"},
			Help: "Redis and Valkey: how users are saved. auto: ACL SAVE if the server has an ACL file; aclfile: always ACL SAVE; rewrite: CONFIG REWRITE; none: never."},
		{Name: "single_node", Type: engine.Bool, Help: "Redis and Valkey: accept a server with replicas or in a cluster, although users exist on this node only."},
	}
}

// redisParams are the parameters of Redis and Valkey.
type redisParams struct{}

func (redisParams) names() []string {
	return []string{"host", "port", "tls", "insecure_tls", "ca_cert", "tls_certificate", "private_key", "persistence_mode", "single_node", "connection_url"}
}

func (redisParams) take(c *connection, d engine.Data) error {
	r := &c.Redis
	takeStrings(d, map[string]*string{"host": &r.Host, "ca_cert": &c.CA, "tls_certificate": &c.Certificate, "private_key": &c.Key, "persistence_mode": &r.Persistence})
	takeBools(d, map[string]*bool{"tls": &r.TLS, "insecure_tls": &r.InsecureTLS, "single_node": &r.SingleNode})
	if d.Has("port") {
		r.Port = int(min(max(d.Int("port"), -1), 1<<16))
	}
	return nil
}

func (redisParams) apply(c *connection, s *dbms.Settings) { s.Redis = dbms.Redis(c.Redis) }

func (redisParams) show(c *connection, d *Details) {
	r := c.Redis
	d.Certificate = c.Certificate
	d.RedisDetails = RedisDetails{Host: r.Host, Port: r.Port, TLS: r.TLS, InsecureTLS: r.InsecureTLS, CACert: c.CA, Persistence: r.Persistence, SingleNode: r.SingleNode}
}
