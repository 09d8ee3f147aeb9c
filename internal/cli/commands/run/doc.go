// Package run has `run`, which gives secrets to a program, and `agent generate-config`.
package run
