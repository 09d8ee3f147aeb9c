// Package sbom writes the software bills of materials of a release and of its images, in SPDX 2.3. The output is reproducible.
package sbom

import (
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/build/program"
)

// Document is an SPDX 2.3 document.
type Document struct {
	Version     string `json:"spdxVersion"`
	DataLicense string `json:"dataLicense"`
	ID          string `json:"SPDXID"`
	Name        string `json:"name"`
	Namespace   string `json:"documentNamespace"`
	Creation    struct {
		Created  string   `json:"created"`
		Creators []string `json:"creators"`
	} `json:"creationInfo"`
	Packages      []Component    `json:"packages"`
	Relationships []Relationship `json:"relationships"`
}

// Component is a binary, a module or a distribution's package, which SPDX calls a package.
type Component struct {
	ID               string      `json:"SPDXID"`
	Name             string      `json:"name"`
	Version          string      `json:"versionInfo"`
	DownloadLocation string      `json:"downloadLocation"`
	FilesAnalyzed    bool        `json:"filesAnalyzed"`
	Concluded        string      `json:"licenseConcluded"`
	Declared         string      `json:"licenseDeclared"`
	Copyright        string      `json:"copyrightText"`
	SourceInfo       string      `json:"sourceInfo,omitempty"`
	References       []Reference `json:"externalRefs,omitempty"`
}

type Reference struct {
	Category string `json:"referenceCategory"`
	Type     string `json:"referenceType"`
	Locator  string `json:"referenceLocator"`
}

type Relationship struct {
	Element string `json:"spdxElementId"`
	Type    string `json:"relationshipType"`
	Related string `json:"relatedSpdxElement"`
}

const unknown = "NOASSERTION"

func newComponent(name, version, licence string) Component {
	return Component{
		ID:               identifier(name),
		Name:             name,
		Version:          version,
		DownloadLocation: unknown,
		Concluded:        unknown,
		Declared:         licence,
		Copyright:        unknown,
	}
}

var notInIdentifier = regexp.MustCompile(`[^A-Za-z0-9.]+`)

func identifier(name string) string { return "SPDXRef-" + notInIdentifier.ReplaceAllString(name, "-") }

// New lists the modules in each binary's build info, and the packages in the server's web UI. A binary that was built for several
// platforms is listed once. name must differ between the documents of one version.
func New(ctx context.Context, src program.Source, name, version string, programs []program.Program) (*Document, error) {
	d := &Document{
		Version:     "SPDX-2.3",
		DataLicense: "CC0-1.0",
		ID:          "SPDXRef-DOCUMENT",
		Name:        name + "-" + version,
		Namespace:   "https://github.com/strongroom/strongroom/spdx/" + version + "/" + src.Revision + "/" + name,
	}
	d.Creation.Created = src.Created.UTC().Format("2006-01-02T15:04:05Z")
	d.Creation.Creators = []string{"Tool: strongroom-build"}

	for _, p := range programs {
		binary := newComponent(filepath.Base(p.Path), version, "MPL-2.0")
		d.add(binary, "SPDXRef-DOCUMENT", "DESCRIBES")

		library := newComponent("stdlib", strings.TrimPrefix(p.Info.GoVersion, "go"), "BSD-3-Clause")
		library.References = purl("golang", "stdlib", library.Version)
		d.add(library, binary.ID, "CONTAINS")

		modules, err := src.Modules(ctx, p)
		if err != nil {
			return nil, err
		}
		for _, m := range modules {
			licence, err := program.Licence(m.Dir)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", m.Path, err)
			}
			module := newComponent(m.Path, m.Version, licence)
			module.References = purl("golang", m.Path, m.Version)
			d.add(module, binary.ID, "CONTAINS")
		}

		if binary.Name == "strongroom" {
			if err := d.addUI(src.Root); err != nil {
				return nil, fmt.Errorf("list the web UI's dependencies: %w", err)
			}
		}
	}
	return d, nil
}

// Deb is a package of Debian or Ubuntu, from which an image has files.
type Deb struct {
	Distribution, Name, Version, Arch string
	Licence                           string // SPDX identifier
	Source                            string // in prose
}

// AddDeb lists p beside the binaries.
func (d *Document) AddDeb(p Deb) {
	c := newComponent(p.Name, p.Version, p.Licence)
	c.ID = identifier("deb-" + p.Name + "-" + p.Arch)
	c.SourceInfo = p.Source
	c.References = purl("deb", strings.ToLower(p.Distribution)+"/"+p.Name, url.QueryEscape(p.Version)+"?arch="+p.Arch)
	d.add(c, d.ID, "DESCRIBES")
}

// Write saves d as JSON.
func (d *Document) Write(path string) error {
	text, err := json.MarshalIndent(d, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}

func purl(kind, name, version string) []Reference {
	return []Reference{{"PACKAGE-MANAGER", "purl", "pkg:" + kind + "/" + strings.Replace(name, "@", "%40", 1) + "@" + version}}
}

// addUI adds the npm packages that the bundler listed for the web UI.
func (d *Document) addUI(root string) error {
	file, err := os.Open(filepath.Join(root, "ui/dist/app/licences.json.gz"))
	if err != nil {
		return err
	}
	defer file.Close()

	list, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	var packages []struct{ Name, Version, Licence string }
	if err := json.NewDecoder(list).Decode(&packages); err != nil {
		return err
	}

	for _, p := range packages {
		c := newComponent(p.Name, p.Version, p.Licence)
		c.ID = identifier("npm-" + p.Name)
		c.References = purl("npm", p.Name, p.Version)
		d.add(c, identifier("strongroom"), "CONTAINS")
	}
	return nil
}

// add records c and its relation to element, without duplicates.
func (d *Document) add(c Component, element, relation string) {
	if !slices.ContainsFunc(d.Packages, func(known Component) bool { return known.ID == c.ID }) {
		d.Packages = append(d.Packages, c)
	}
	if r := (Relationship{element, relation, c.ID}); !slices.Contains(d.Relationships, r) {
		d.Relationships = append(d.Relationships, r)
	}
}
