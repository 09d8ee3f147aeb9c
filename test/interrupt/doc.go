// Package interrupt kills real servers and clients during an import, and compares the whole state with that before.
package interrupt
