# Completion for fish. The binary prints the script.
strongroom completion fish | source
complete -f -c vault -a "(__complete_strongroom)"
