# The GitHub auth method, with logins against test/helpers/githubtest. It needs Go, and prints the clients' tokens and what Vault reads back.
root=$(dirname "$(readlink -f "$0")")/../../../..
HOME=$(getent passwd "$(id -u)" | cut -d: -f6) go build -C "$root" -o "$PWD/serve" ./test/helpers/githubtest/serve
coproc ./serve
read -r url <&"${COPROC[0]}"
{
  for path in github withheld; do
    vault auth enable -path=$path github
    vault write auth/$path/config organization=Acme base_url="$url" ttl=100h token_max_ttl=200h token_policies=member token_bound_cidrs=0.0.0.0/0
  done
  vault write auth/github/map/teams/Dev value='dev, Build' comment=unused
  vault write auth/github/map/teams/default value=everyone
  vault write auth/github/map/teams/number - <<<'{"value":5}'
  vault write auth/github/map/users/ada value=own
  group=$(vault write -field=id identity/group name=sre type=external policies=sre)
  vault write identity/group-alias name=site-reliability canonical_id="$group" mount_accessor="$(vault read -field=accessor sys/auth/github)"
} >/dev/null
login() { vault write -field=token "auth/$1/login" token="stand-in-token-of-$2"; }
ada=$(login github ada) bob=$(login github bob) withheld=$(login withheld bob)
vault write auth/withheld/map/teams/admins value=root >/dev/null
jq -n --arg ada "$ada" --arg bob "$bob" --arg withheld "$withheld" --arg config "$(vault read -format=json auth/github/config | jq -cS .data)" '$ARGS.named'
