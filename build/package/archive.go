package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/build/tgz"
)

// writeArchive writes a tarball with the binary, its licences and the shell completions.
func (o options) writeArchive(src program.Source, p program.Program, system, arch string) error {
	name := fmt.Sprintf("strongroom-%s-%s-%s", o.version, system, arch)
	dir := filepath.Dir(p.Path)
	paths := []string{p.Path, filepath.Join(dir, "LICENSE"), filepath.Join(dir, "THIRD-PARTY")}
	completions, err := filepath.Glob(filepath.Join(src.Root, "build/package/completion/*"))
	if err != nil {
		return err
	}

	var files []tgz.File
	for _, path := range append(paths, completions...) {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		f := tgz.File{Name: name + "/" + filepath.Base(path), Mode: 0o644, Content: content}
		switch {
		case path == p.Path:
			f.Mode = 0o755
		case slices.Contains(completions, path):
			f.Name = name + "/completion/" + filepath.Base(path)
		}
		files = append(files, f)
	}
	return writeTar(filepath.Join(o.out, name+".tar.gz"), files, src.Created)
}

// writeTar writes a reproducible .tar.gz file.
func writeTar(path string, files []tgz.File, at time.Time) error {
	archive, err := tgz.Pack(files, at)
	if err != nil {
		return err
	}
	return os.WriteFile(path, archive, 0o644)
}

// writeSums writes SHA256SUMS for all files in dir, and prints their paths.
func writeSums(dir string, progress io.Writer) error {
	var sums bytes.Buffer
	root := os.DirFS(dir)
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if name == "helm" { // the charts' archives have the same files
			return fs.SkipDir
		}
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return nil
		}

		content, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}

		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(content), name)
		fmt.Fprintln(progress, filepath.Join(dir, name))
		return nil
	})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "SHA256SUMS"), sums.Bytes(), 0o644)
}
