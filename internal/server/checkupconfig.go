package server

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/settings"
)

// chartConfig is the mounted ConfigMap. A pod runs on a copy of it, which the next start replaces.
const chartConfig = "/vault/config/extraconfig-from-values.hcl"

// watchConfig returns a function that names the settings that differ on disk, because only a start shows whether they work.
// Its error means that the next start would fail. A pipe cannot be read twice, so watchConfig returns nil for one.
func (s *running) watchConfig() func() ([]string, error) {
	if s.opts.Dev || slices.ContainsFunc(s.opts.ConfigPaths, isSpecialFile) {
		return nil
	}

	atStart := hashSettings(s.opts.ConfigPaths)
	return func() ([]string, error) {
		next, _, err := s.opts.Config()
		if err != nil {
			return nil, err
		}

		now := hashSettings(s.opts.ConfigPaths)
		changed := map[string]bool{}
		for _, hashes := range []map[string]string{atStart, now} {
			for name := range hashes {
				changed[name] = atStart[name] != now[name]
			}
		}

		applied := s.applied.Load() // SIGHUP can apply the following settings
		changed["heartbeat"] = applied.Heartbeat != next.Heartbeat
		changed["log_level"] = false
		changed["enable_multiseal"] = applied.Seals.Multi() != next.Seals.Multi()
		changed["audit"] = fmt.Sprint(applied.Audit.Devices) != fmt.Sprint(next.Audit.Devices)
		changed["seal"] = !sealconfig.Equal(applied.Seals, next.Seals)
		changed["accepted_warnings"] = !slices.Equal(applied.AcceptedWarnings, next.AcceptedWarnings)

		maps.DeleteFunc(changed, func(_ string, differs bool) bool { return !differs })
		return slices.Sorted(maps.Keys(changed)), checkStartFiles(next)
	}
}

func isSpecialFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir() && !info.Mode().IsRegular()
}

// hashSettings returns a hash of each top-level setting, without comments and layout.
func hashSettings(paths []string) map[string]string {
	mounted, _ := os.ReadFile(chartConfig)
	hashes := map[string]string{"ConfigMap": fmt.Sprint(sha256.Sum256(mounted))}
	_ = settings.Load(paths, func(b *settings.Block) error { // after an error, the missing settings count as changed
		for _, f := range b.Fields {
			h := sha256.New()
			writeField(h, f)
			hashes[strings.ToLower(f.Name)] += string(h.Sum(nil))
		}
		return nil
	})
	return hashes
}

// writeField encodes f for hashing. A block's field count keeps different nestings apart.
func writeField(w io.Writer, f settings.Field) {
	block, ok := f.Value.(*settings.Block)
	if !ok {
		fmt.Fprintf(w, "%q=%q", f.Name, f.Value)
		return
	}

	fmt.Fprintf(w, "%q%d", f.Name, len(block.Fields))
	for _, inner := range block.Fields {
		writeField(w, inner)
	}
}

// checkStartFiles checks the files and directories that only a start needs.
func checkStartFiles(c *Config) (err error) {
	err = c.Seals.CheckDisabled()
	for _, r := range c.Storage.RetryJoin {
		_, tlsErr := JoinTLS(r)
		err = errors.Join(err, tlsErr)
	}

	for _, file := range []string{c.Log.File, c.PIDFile} {
		if dir, name := filepath.Split(file); dir != "" && name != "" {
			_, statErr := os.Stat(dir)
			err = errors.Join(err, statErr)
		}
	}
	return err
}
