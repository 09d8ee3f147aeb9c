//go:build !linux

package raftstore

import (
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func dropCache(vfs.File) {}

func readUncached(path string) ([]byte, error) { return os.ReadFile(path) }
