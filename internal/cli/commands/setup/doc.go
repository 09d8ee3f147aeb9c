// Package setup has `operator setup`, which prepares a new server and writes its recovery kit.
package setup
