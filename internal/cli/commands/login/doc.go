// Package login has the commands for your own session: login, logout, whoami, context and token.
package login
