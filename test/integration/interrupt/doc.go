// Package interrupt kills real servers and clients during an import, a restore or a change of seals, and compares the whole state with that before.
package interrupt
