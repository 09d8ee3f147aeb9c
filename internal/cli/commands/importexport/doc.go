// Package importexport has `operator import` and `operator export`.
package importexport
