# The same cluster on Vault 1.19. There, reading the activity of all time stores a record for each month since the year 1.
ACTIVITY=
. "$(dirname "$0")/../ordinary-2.0/fill.sh"
