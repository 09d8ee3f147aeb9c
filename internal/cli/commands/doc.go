// Package commands is the command table. Each subdirectory is a group of commands, and only this package imports them.
package commands
