# Completion for bash. The binary prints the completions.
complete -C strongroom strongroom
complete -C vault vault
