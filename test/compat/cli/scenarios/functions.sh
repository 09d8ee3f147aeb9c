# field NAME FILE prints the first string in the JSON field NAME.
field() {
  local pattern="\"$1\":[[:space:][]*\"([^\"]*)\""
  [[ $(<"$2") =~ $pattern ]] && echo "${BASH_REMATCH[1]}"
}

# await COMMAND polls until the command succeeds.
await() {
  until "$@" >/dev/null; do sleep 0.05; done
}

# initialize gives the server one unseal key, unseals it, and logs in.
initialize() {
  vault operator init -key-shares=1 -key-threshold=1 -format=json >init.json &&
    vault operator unseal "$(field unseal_keys_hex init.json)" &&
    field root_token init.json >.vault-token &&
    await vault token lookup
}

# terminate CONDITION COMMAND sends SIGTERM to the command when the condition is true. The command's output goes to the file out.
terminate() {
  : >out
  "${@:2}" >>out 2>&1 &
  await eval "! kill -0 $! || { $1; }"
  kill %%
  wait $!
}

# denied runs a command with a token that has only the default policy.
denied() { VAULT_TOKEN=$(<weak-token) "$@"; }
