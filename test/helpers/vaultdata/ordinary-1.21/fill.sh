# The same cluster on Vault 1.21.
. "$(dirname "$0")/../ordinary-2.0/fill.sh"
