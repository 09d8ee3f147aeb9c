// Package cli checks that the commands, flags, exit codes and JSON output of every release still work.
//
// TestFlags passes every released flag to today's parsers. TestScenarios runs commands on real servers, and compares
// exit codes and the shape of JSON output. Additions pass. Both read the directory released, which this command
// records from the releases' binaries:
//
//	go test ./test/compat/cli -record [-run TestScenarios/NAME]
//
// A file in scenarios has one step per line. All steps share a directory, and may use functions.sh.
//
//	COMMAND        a bash command that succeeds, except in releases that lack the feature
//	! COMMAND      one that fails
//	@server        starts an uninitialized Raft server at $VAULT_ADDR, which also reads conf/*.hcl
//	@do COMMAND    prepares later steps, and is not compared
//
// $PREVIOUS is the address of the previous server, and $SERVER_PID is the current server's process.
// Nothing listens at the host and port $FREE. $BACKUP_URL is an empty bucket. old/ and lossy/ have snapshots of Vault.
// These comments apply to the step above:
//
//	# maps $.data.servers                        the keys of these objects vary
//	# corrects e0fdd71,8b17094 "exit: 0" REASON  the releases' result was wrong, so it must differ today
//
// strongroom-kms-pkcs11 has no commands or flags: only the server starts it.
package cli
