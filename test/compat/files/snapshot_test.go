package files_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
)

func savedSnapshot(r *run) {
	r.startServer("")
	r.vault("operator", "raft", "snapshot", "save", "saved.snap")

	r.describeModes("saved.snap")
	r.describeSnapshot(r.readFile("saved.snap"))
}

// describeSnapshot adds what tar, sha256sum and jq see in a snapshot.
func (r *run) describeSnapshot(content []byte) {
	unzipped, err := gzip.NewReader(bytes.NewReader(content))
	r.check(err)

	members := map[string][]byte{}
	var names []string
	for archive := tar.NewReader(unzipped); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		r.check(err)

		members[header.Name], err = io.ReadAll(archive)
		r.check(err)

		names = append(names, header.Name)
		r.fact("member %s has mode %v", header.Name, header.FileInfo().Mode())
	}
	r.fact("the members are %v", names) // the release refuses a snapshot with any other

	for name, member := range members {
		line := fmt.Appendf(nil, "%x  %s\n", sha256.Sum256(member), name)
		r.factIf(bytes.Contains(members["SHA256SUMS"], line), "SHA256SUMS has the checksum of %s", name)
	}
	r.describeJSON("meta.json", members["meta.json"], "Version")
}
