#!/bin/bash
set -euxo pipefail

exits() {
	local code=0
	"${@:2}" || code=$?
	[[ $code == "$1" ]]
}

vault context add -address="$VAULT_ADDR" test
vault login -no-print root
vault secrets enable -path=old -version=1 kv
echo "PASSWORD='correct \$(horse)'" > app.env

for from in secret old; do
	for to in secret old; do
		dev=$from/dev-$to
		prod=$to/prod-$from

		vault kv put "$dev/a/app" @app.env
		vault kv get -format=env "$dev/a/app" | cmp - app.env
		vault kv put "$dev/typed" - <<< '{"port": 5432, "tls": {"on": true}, "name": "first"}'

		vault kv cp -recursive "$dev/" "$prod/"
		vault kv diff -recursive "$dev/" "$prod/"
		[[ $(vault kv list -recursive "$prod/") == *$'\na/app\ntyped' ]]

		EDITOR='sed -i s/first/second/' vault kv edit "$prod/typed"
		exits 1 vault kv diff -recursive "$dev/" "$prod/" > differences
		[[ $(grep '^ ' differences) == '  ~ name' ]]
		exits 2 vault kv cp "$dev/typed" "$prod/typed"

		vault kv mv -force "$prod/typed" "$dev/typed"
		[[ $(vault kv get -field=name "$dev/typed") == second ]]
		exits 2 vault kv get -format=env "$prod/typed"

		echo "P=vault:$prod/a/app#PASSWORD" > run.env
		[[ $(vault run -env-file=run.env -- printenv P) == "correct \$(horse)" ]]
		[[ $(vault run -env-file=run.env -mask -- printenv P) == '<masked>' ]]
	done
done

vault kv patch secret/dev-old/typed @app.env
vault kv get -format=env secret/dev-old/typed > patched.env
grep -Fxf app.env patched.env
grep -Fx port=5432 patched.env

vault whoami | grep 'policies *root'
vault logout -force
VAULT_TOKEN=root exits 2 vault whoami
