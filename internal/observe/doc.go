// Package observe groups what a server reports about itself: audit records, metrics, faults and profiles.
package observe
