//go:build !linux

package raftstore

import "github.com/cockroachdb/pebble/v2/vfs"

func dropCache(vfs.File) {}
