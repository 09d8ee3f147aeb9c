# Completion for bash. The binary prints the script.
source <(strongroom completion bash)
complete -F __complete_strongroom vault
