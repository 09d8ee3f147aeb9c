// Package cli checks that the commands, flags, exit codes and JSON output of the previous release still work.
//
// TestFlags passes every released flag to today's parsers. TestScenarios runs commands on real servers, and compares
// exit codes and the shape of JSON output. Additions pass. Both read the directory released, which this command
// records from the release's binaries:
//
//	go test ./test/compat/cli -record [-run TestScenarios/NAME]
//
// A file in scenarios has one step per line. All steps share a directory, and may use functions.sh.
//
//	COMMAND        a bash command that succeeds
//	! COMMAND      one that fails
//	@server        starts an uninitialized Raft server at $VAULT_ADDR, which also reads conf/*.hcl
//	@do COMMAND    prepares later steps, and is not compared
//
// $PREVIOUS is the address of the previous server, and $SERVER_PID is the current server's process.
// Nothing listens at the host and port $FREE. $BACKUP_URL is an empty bucket. old/ and lossy/ have snapshots of Vault.
// A comment such as "# maps $.data.servers" names objects of the step above whose keys vary.
//
// strongroom-kms-pkcs11 has no commands or flags: only the server starts it.
package cli
