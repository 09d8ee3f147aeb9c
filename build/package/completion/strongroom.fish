# Completion for fish. The binary prints the completions, one per line.
function __complete_strongroom
    set -lx COMP_LINE (string join ' ' -- (commandline -opc) (commandline -ct))
    set -l program (commandline -opc)[1]
    command $program 2>/dev/null
end
complete -f -c strongroom -a "(__complete_strongroom)"
complete -f -c vault -a "(__complete_strongroom)"
