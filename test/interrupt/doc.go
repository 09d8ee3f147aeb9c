// Package interrupt kills real servers and clients during an import or a restore, and compares the whole state with that before.
package interrupt
