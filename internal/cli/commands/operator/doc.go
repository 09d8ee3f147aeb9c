// Package operator has status, monitor, debug, and the `operator` commands other than those in backup, migrate and setup.
package operator
