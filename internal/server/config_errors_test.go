package server

import (
	"strings"
	"testing"
)

func TestConfigErrors(t *testing.T) {
	const (
		store  = "storage \"raft\" { path = \"d\" }\n"
		plain  = "listener \"tcp\" { tls_disable = true }\n"
		secret = "s3cr3t-value"
	)
	join := func(lines string) string {
		return plain + "storage \"raft\" {\n path = \"d\"\n retry_join {\n" + lines + "\n } }"
	}
	tcp := func(lines string) string { return store + "listener \"tcp\" {\n" + lines + "\n}" }
	const pair = "tls_cert_file = \"c\"\ntls_key_file = \"k\"\n"
	const address = "public_address = \"https://vault.example.com\"\n"
	public := func(lines string) string { return store + "listener \"public\" {\n" + pair + lines + "\n}" }
	tests := []struct{ name, text, want string }{
		{"no storage", plain, `no storage is configured: add storage "raft" { path = "/var/lib/strongroom" }`},
		{"a space from a web page", "listener\u00a0\"tcp\" {}\n", "v.hcl:1:9: not valid HCL: illegal char: the line has a special space character: use an ordinary space"},
		{"quotes of a word processor", "{\n“ui”: true}", "v.hcl:2:2: not valid JSON: invalid character '“' looking for beginning of object key string: the line has a typographic quote: replace it with a straight double quote (\")"},
		{"no listener", store, `no listener is configured: add listener "tcp"`},
		{"no path", plain + `storage "raft" {}`, `v.hcl:2:1: storage "raft": path is required`},
		{"foreign storage", plain + `storage "consul" { token = "` + secret + `" }`, `v.hcl:2:1: storage "consul" is not supported: use "raft"`},
		{"two storages", store + store + plain, "v.hcl:2:1: duplicate storage block (the first is at v.hcl:1:1): keep one"},
		{"unlabelled storage", plain + `storage { path = "d" }`, `v.hcl:2:1: storage: the block's type is missing: write storage "raft" { … }`},
		{"storage is a word", plain + `storage = "raft"`, `v.hcl:2:1: storage: expected a block with a type`},
		{"ha_storage", store + plain + `ha_storage "raft" {}`, `v.hcl:3:1: ha_storage: not supported: storage "raft" has built-in replication; remove this block`},
		{"auto seal", store + plain + `seal "ocikms" { secret_key = "` + secret + `" }`, `v.hcl:3:1: seal "ocikms" is not supported`},
		{"auto_join", join("  auto_join = \"provider=aws secret_access_key=" + secret + "\""), `v.hcl:4:2: retry_join: auto_join: the provider "aws" is not supported: use provider=k8s`},
		{"auto_join badly quoted", join("auto_join = \"provider=k8s namespace=\\\"" + secret + "\""), "the double quote is not closed"},
		{"auto_join port alone", join("leader_api_addr = \"https://a:1\"\nauto_join_port = 8200"), "auto_join_port require auto_join"},
		{"auto_join scheme", join("auto_join = \"provider=k8s\"\nauto_join_scheme = \"ftp\""), "must be one of http, https"},
		{"join nobody", join(""), "v.hcl:4:2: retry_join: leader_api_addr is missing"},
		{"half a client certificate", join("leader_api_addr = \"https://a:1\"\nleader_client_key = \"" + secret + "\""), "a client certificate and its private key must be set together"},
		{"two CAs", join("leader_api_addr = \"https://a:1\"\nleader_ca_cert = \"x\"\nleader_ca_cert_file = \"y\""), "leader_ca_cert and leader_ca_cert_file cannot both be set"},
		{"retry_join on file", plain + "storage \"file\" {\n path = \"d\"\n retry_join {\n leader_api_addr = \"https://a:1\"\n } }", `retry_join requires storage "raft"`},
		{"template", store + plain + `api_addr = "http://{{ GetPrivatIP }}:8200"`, `v.hcl:3:1: api_addr: cannot evaluate the address template`},
		{"template listener", tcp(`address = "{{ GetInterfaceIP \"no-such-interface\" }}:8200"`), "matches no address of this machine"},
		{"no port", tcp(`address = "127.0.0.1"`), `v.hcl:3:1: address: "127.0.0.1" is not host:port: use a value such as 127.0.0.1:8200`},
		{"no scheme", store + plain + `api_addr = "vault:8200"`, "v.hcl:3:1: api_addr: must be a full URL, such as https://vault-0.example.com:8200"},
		{"password in the address", store + plain + `api_addr = "http://u:` + secret + `@h:1"`, "must be a full URL"},
		{"no certificate", tcp(""), "v.hcl:2:1: listener: tls_cert_file and tls_key_file are required"},
		{"client CA missing", tcp(pair + "tls_require_and_verify_client_cert = true"), "needs tls_client_ca_file"},
		{"TLS version", tcp(`tls_min_version = "1.2"`), "v.hcl:3:1: tls_min_version: must be tls10, tls11, tls12 or tls13"},
		{"TLS versions crossed", tcp(pair + "tls_min_version = \"tls13\"\ntls_max_version = \"tls12\""), "tls_max_version is below tls_min_version"},
		{"client certificates both ways", tcp(pair + "tls_disable_client_certs = true\ntls_require_and_verify_client_cert = true"), "but tls_disable_client_certs turns them off"},
		{"cipher suite", tcp(`tls_cipher_suites = "ECDHE-RSA-AES128-GCM-SHA256"`), `"ECDHE-RSA-AES128-GCM-SHA256" is not a cipher suite this server offers`},
		{"insecure cipher suites", tcp(`tls_cipher_suites = "TLS_RSA_WITH_RC4_128_SHA"`), "all of these cipher suites are insecure"},
		{"public listener first", public(address), "the first TCP listener is for other nodes and for setup"},
		{"public ceremony", plain + public(address+"disable_unauthed_rekey_endpoints = false"), "cannot allow access without a token"},
		{"public metrics", plain + public(address+"telemetry { unauthenticated_metrics_access = true }"), "cannot allow access without a token"},
		{"public address without a scheme", plain + public(`public_address = "vault.example.com"`), "must be a full URL"},
		{"public listener without an address", plain + public(""), "public_address is missing"},
		{"public address of an ordinary listener", plain + tcp(pair+address), `it needs listener "public"`},
		{"listener type", store + `listener "udp" {}`, `v.hcl:2:1: listener "udp" is not supported: use listener "tcp" or "unix"`},
		{"unix without a path", store + `listener "unix" {}`, "v.hcl:2:1: listener: address is missing"},
		{"abstract socket", store + `listener "unix" { address = "@s" }`, "an abstract socket has no file permissions"},
		{"unix group", store + `listener "unix" { address = "s" socket_group = "no-such-group" }`, `socket_group: unknown group "no-such-group"`},
		{"unix client certificates", store + `listener "unix" { address = "s" tls_require_and_verify_client_cert = true }`, "cannot require client certificates"},
		{"unix proxy", store + `listener "unix" { address = "s" proxy_protocol_behavior = "use_always" }`, "cannot authorize a proxy by address"},
		{"unix X-Forwarded-For", store + `listener "unix" { address = "s" x_forwarded_for_authorized_addrs = "::/0" }`, "cannot authorize a proxy by address"},
		{"raft without TCP", `storage "raft" { path = "d" } listener "unix" { address = "s" }`, "needs a TCP listener for its cluster port"},
		{"proxy without addresses", tcp(`proxy_protocol_behavior = "deny_unauthorized"`), "needs proxy_protocol_authorized_addrs"},
		{"proxy behavior", tcp(`proxy_protocol_behavior = "deny"`), "must be one of use_always, allow_authorized, deny_unauthorized"},
		{"guard", tcp("tls_disable = true\nchroot_namespace = \"a\""), "v.hcl:4:1: chroot_namespace: not supported in this release, so the listener cannot be restricted to a namespace"},
		{"metrics only", tcp("tls_disable = true\ntelemetry { metrics_only = true }"), "metrics_only: not supported"},
		{"no metrics", tcp("tls_disable = true\ntelemetry { disallow_metrics = true }"), "disallow_metrics: not supported"},
		{"nobody may unseal", tcp("tls_disable = true\ndisable_unseal_endpoints = true"), "v.hcl:2:1: every listener has disable_unseal_endpoints"},
		{"nobody may unseal with shares", tcp("tls_disable = true\ndisable_unseal_endpoints = true") + "\nenable_multiseal = true", "every listener has disable_unseal_endpoints"},
		{"network", tcp("x_forwarded_for_authorized_addrs = \"proxy\""), `"proxy" is neither an IP address nor a range`},
		{"boolean", store + plain + `ui = "maybe"`, "v.hcl:3:1: ui: must be true or false"},
		{"number", plain + "storage \"raft\" {\n path = \"d\"\nperformance_multiplier = 11\n}", "v.hcl:4:1: performance_multiplier: must be a number from 0 to 10"},
		{"duration", store + plain + `max_lease_ttl = "soon"`, "v.hcl:3:1: max_lease_ttl: expected a duration such as 90, 30s, 24h or 7d"},
		{"leases crossed", store + plain + "max_lease_ttl = \"1h\"\ndefault_lease_ttl = \"2h\"", "default_lease_ttl (2h0m0s) is longer than max_lease_ttl (1h0m0s)"},
		{"log level", store + plain + `log_level = "loud"`, `v.hcl:3:1: log_level: must be trace, debug, info, warn or error, not "loud"`},
		{"list for scalar", store + plain + `api_addr = ["a"]`, "v.hcl:3:1: api_addr: expected a single value, not a list or block"},
		{"twice", store + plain + "ui = true\nui = false", "v.hcl:4:1: ui: set twice, first at v.hcl:3:1: keep one of them"},
		{"statsd", store + plain + "telemetry {\n statsd_address = \"h\"\n}", `v.hcl:4:2: statsd_address: "h" is not host:port`},
		{"stackdriver", store + plain + "telemetry {\n stackdriver_project_id = \"p\"\n}", "v.hcl:4:2: stackdriver_project_id: this service is not supported"},
		{"circonus", store + plain + "telemetry {\n circonus_api_token = \"" + secret + "\"\n}", "v.hcl:4:2: circonus_api_token: this service is not supported"},
		{"every interface", tcp("address = \"0.0.0.0:8200\"\ntls_disable = 1"), "v.hcl:2:1: listener: the listener binds to all interfaces, so the address at which other nodes reach this node is unknown: set api_addr"},
		{"top port", tcp("address = \"127.0.0.1:65535\"\ntls_disable = 1"), `cannot derive a cluster port from "127.0.0.1:65535", because no higher port exists: set cluster_address and cluster_addr`},
		{"syntax", "ui = true\nstorage \"raft\" {\n", "v.hcl:3:2: not valid HCL: object expected closing RBRACE got: EOF"},
		{"JSON syntax", "{\n \"ui\": tru }", "v.hcl:2:"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			write(t, map[string]string{"v.hcl": test.text})
			_, _, err := LoadConfig("v.hcl")
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Fatalf("got error %v\nwant %s", err, test.want)
			}
			if strings.Contains(err.Error(), secret) {
				t.Errorf("the error shows a secret: %v", err)
			}
		})
	}
}
