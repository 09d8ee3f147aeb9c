package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/build/program"
)

// file is an archive entry.
type file struct {
	name    string
	mode    fs.FileMode
	content []byte
}

// writeArchive writes a tarball with the binary, its licences and the shell completions.
func (o options) writeArchive(src program.Source, p program.Program, system, arch string) error {
	name := fmt.Sprintf("strongroom-%s-%s-%s", o.version, system, arch)
	dir := filepath.Dir(p.Path)
	paths := []string{p.Path, filepath.Join(dir, "LICENSE"), filepath.Join(dir, "THIRD-PARTY")}
	completions, err := filepath.Glob(filepath.Join(src.Root, "build/package/completion/*"))
	if err != nil {
		return err
	}
	var files []file
	for i, path := range append(paths, completions...) {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		f := file{name + "/" + filepath.Base(path), 0o644, content}
		switch {
		case i == 0:
			f.mode = 0o755
		case i > 2:
			f.name = name + "/completion/" + filepath.Base(path)
		}
		files = append(files, f)
	}
	return writeTar(filepath.Join(o.out, name+".tar.gz"), files, src.Created)
}

// writeTar writes a reproducible .tar.gz file.
func writeTar(path string, files []file, at time.Time) error {
	var buffer bytes.Buffer
	compressed := gzip.NewWriter(&buffer)
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		header := &tar.Header{Typeflag: tar.TypeReg, Name: f.name, Mode: int64(f.mode), Size: int64(len(f.content)), ModTime: at}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(f.content); err != nil {
			return err
		}
	}
	if err := errors.Join(archive.Close(), compressed.Close()); err != nil {
		return err
	}
	return os.WriteFile(path, buffer.Bytes(), 0o644)
}

// writeSums writes SHA256SUMS for all files in dir, and prints their paths.
func writeSums(dir string, progress io.Writer) error {
	var sums bytes.Buffer
	root := os.DirFS(dir)
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if name == "helm" { // the charts' archives have the same files
			return fs.SkipDir
		}
		if err != nil || entry.IsDir() {
			return err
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
