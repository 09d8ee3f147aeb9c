// Package migrate has `operator import` and `operator export`.
package migrate
