// Package client groups what the CLI, the agent and the operator share as clients of the API.
package client
