// Package backup groups what keeps snapshots outside the cluster: the schedules, the catalog of a bucket or directory,
// and the record of which changes a snapshot has.
package backup
