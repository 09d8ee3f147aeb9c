package cli

import (
	"testing"
)

func TestToken(t *testing.T) {
	created := ok(`{"auth":{"client_token":"hvs.c","accessor":"a","policies":["default"],"token_policies":["default"],"metadata":null,"lease_duration":0,"renewable":false}}`)
	createdTable := `Key                  Value
---                  -----
token                hvs.c
token_accessor       a
token_duration       ∞
token_renewable      false
token_policies       ["default"]
identity_policies    []
policies             ["default"]
`
	runGolden(t, []goldenCase{{
		args:    []string{"token", "create"},
		answers: map[string]answer{"POST auth/token/create": created},
		stdout:  createdTable,
		sent:    []string{`POST auth/token/create {"display_name":"","num_uses":0,"renewable":true,"type":"service","entity_alias":""}`},
	}, {
		args: []string{"token", "create", "-id=custom", "-policy=a", "-policy=b", "-ttl=1h", "-explicit-max-ttl=2h", "-period=30m", "-orphan", "-no-default-policy",
			"-use-limit=5", "-display-name=ci", "-metadata=k=v", "-renewable=false", "-role=r", "-entity-alias=e"},
		answers: map[string]answer{"POST auth/token/create/r": created},
		stdout:  createdTable,
		sent: []string{`POST auth/token/create/r {"id":"custom","policies":["a","b"],"meta":{"k":"v"},"ttl":"1h0m0s","explicit_max_ttl":"2h0m0s","period":"30m0s",` +
			`"no_parent":true,"no_default_policy":true,"display_name":"ci","num_uses":5,"renewable":false,"type":"service","entity_alias":"e"}`},
	}, {
		args:    []string{"token", "create", "-type=batch", "-field=token"},
		answers: map[string]answer{"POST auth/token/create": created},
		stdout:  "hvs.c",
		sent:    []string{`POST auth/token/create {"display_name":"","num_uses":0,"type":"batch","entity_alias":""}`},
	}, {
		args:    []string{"token", "lookup"},
		answers: map[string]answer{"GET auth/token/lookup-self": ok(lookupSelf)},
		stdout: `Key                  Value
---                  -----
accessor             acc-1
creation_time        1767322800
creation_ttl         768h
display_name         root
entity_id            n/a
expire_time          <nil>
explicit_max_ttl     0s
id                   hvs.t
identity_policies    [team]
meta                 <nil>
num_uses             0
orphan               true
path                 auth/token/root
policies             [admin default]
renewable            true
ttl                  767h59m59s
type                 service
`,
	}, {
		args:    []string{"token", "lookup", "-accessor", "-field=ttl", "acc-1"},
		answers: map[string]answer{"POST auth/token/lookup-accessor": ok(lookupSelf)},
		stdout:  "2764799",
		sent:    []string{`POST auth/token/lookup-accessor {"accessor":"acc-1"}`},
	}, {
		args:    []string{"token", "lookup", "-field=id", "hvs.other"},
		answers: map[string]answer{"POST auth/token/lookup": ok(lookupSelf)},
		stdout:  "hvs.t",
		sent:    []string{`POST auth/token/lookup {"token":"hvs.other"}`},
	}, {
		args:    []string{"token", "renew", "-increment=1h", "-field=token"},
		answers: map[string]answer{"PUT auth/token/renew-self": created},
		stdout:  "hvs.c",
		sent:    []string{`PUT auth/token/renew-self {"increment":3600}`},
	}, {
		args:    []string{"token", "revoke", "-self"},
		answers: map[string]answer{"PUT auth/token/revoke-self": noContent},
		stdout:  "Success! Revoked the token, unless it was already gone.\n",
	}, {
		args:    []string{"token", "revoke", "-mode=orphan", "hvs.x"},
		answers: map[string]answer{"PUT auth/token/revoke-orphan": noContent},
		stdout:  "Success! Revoked the token, unless it was already gone.\n",
		sent:    []string{`PUT auth/token/revoke-orphan {"token":"hvs.x"}`},
	}, {
		args:    []string{"token", "revoke", "-accessor", "acc"},
		answers: map[string]answer{"POST auth/token/revoke-accessor": noContent},
		stdout:  "Success! Revoked the token, unless it was already gone.\n",
	}, {
		args:   []string{"token", "revoke"},
		code:   1,
		stderr: "Name the token to revoke, or pass -self to revoke the one in use\n",
	}, {
		args:   []string{"token", "revoke", "-mode=all", "x"},
		code:   1,
		stderr: "Invalid mode: all (valid: orphan, path)\n",
	}, {
		args:    []string{"token", "capabilities", "secret/data/app"},
		answers: map[string]answer{"POST sys/capabilities-self": ok(`{"data":{"secret/data/app":["update","read"],"capabilities":["update","read"]}}`)},
		stdout:  "read, update\n",
	}, {
		args:    []string{"token", "capabilities", "-format=json", "hvs.x", "secret/data/app"},
		answers: map[string]answer{"POST sys/capabilities": ok(`{"data":{"secret/data/app":["deny"],"capabilities":["deny"]}}`)},
		stdout:  "[\n  \"deny\"\n]\n",
	}})
}
