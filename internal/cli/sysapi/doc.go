// Package sysapi has the requests below sys/ that several groups of commands send, and their responses.
package sysapi
