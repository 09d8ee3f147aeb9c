package s3test

import (
	"encoding/xml"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// remove deletes an object. A versioned bucket keeps it behind a delete marker. The caller holds s.mu.
func (s *Server) remove(key string) {
	if o, ok := s.objects[key]; ok && s.options.Versioned {
		s.versions[key] = append(s.versions[key], o)
	}
	delete(s.objects, key)
}

// lookup returns a version of an object, or the current one. A version's ID is its position. The caller holds s.mu.
func (s *Server) lookup(key, version string) (object, bool) {
	if i, err := strconv.Atoi(version); err == nil && i >= 0 && i < len(s.versions[key]) {
		return s.versions[key][i], true
	}
	o, ok := s.objects[key]
	return o, ok && version == ""
}

type versionEntry struct {
	XMLName xml.Name // Version or DeleteMarker
	listEntry
	VersionID string `xml:"VersionId"`
	IsLatest  bool
}

type versionsPage struct {
	Entries        []versionEntry
	CommonPrefixes []struct{ Prefix string }
}

// listVersions lists the deleted objects, in one page. The caller holds s.mu.
func (s *Server) listVersions(query url.Values) (page versionsPage) {
	prefix := query.Get("prefix")
	for _, key := range slices.Sorted(maps.Keys(s.versions)) {
		rest, ok := strings.CutPrefix(key, prefix)
		if !ok || key <= query.Get("key-marker") {
			continue
		}
		if directory, _, nested := strings.Cut(rest, "/"); nested && query.Get("delimiter") == "/" {
			page.CommonPrefixes = append(page.CommonPrefixes, struct{ Prefix string }{prefix + directory + "/"})
			continue
		}
		latest := versionEntry{xml.Name{Local: "DeleteMarker"}, listEntry{Key: key, LastModified: s.now()}, "latest", true}
		if _, recreated := s.objects[key]; recreated {
			latest.XMLName.Local = "Version"
		}
		page.Entries = append(page.Entries, latest)
		for i, o := range slices.Backward(s.versions[key]) {
			page.Entries = append(page.Entries, versionEntry{xml.Name{Local: "Version"}, listEntry{key, o.etag, len(o.content), o.modified}, strconv.Itoa(i), false})
		}
	}
	return page
}
