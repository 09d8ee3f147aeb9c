// Package clitest runs commands against a fake server, for the tests of the CLI core and of each group of commands.
package clitest
