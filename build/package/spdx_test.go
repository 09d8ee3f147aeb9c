//go:build charts

package main

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/build/sbom"
)

// testBill looks whether the bill holds what the programs are made of, each with its licence.
func testBill(t *testing.T, path string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var d sbom.Document
	if err := json.Unmarshal(text, &d); err != nil {
		t.Fatal(err)
	}
	ids := map[string]bool{"SPDXRef-DOCUMENT": true}
	for _, p := range d.Packages {
		if ids[p.ID] || p.Version == "" || p.Declared == "" || p.Declared == "NOASSERTION" {
			t.Errorf("there is %+v", p)
		}
		ids[p.ID] = true
	}
	for _, r := range d.Relationships {
		if !ids[r.Element] || !ids[r.Related] {
			t.Errorf("%+v names what is not there", r)
		}
	}
	for _, want := range [][3]string{
		{"SPDXRef-DOCUMENT", "DESCRIBES", "SPDXRef-strongroom"},
		{"SPDXRef-DOCUMENT", "DESCRIBES", "SPDXRef-strongroom-operator"},
		{"SPDXRef-strongroom", "CONTAINS", "SPDXRef-github.com-hashicorp-raft"},
		{"SPDXRef-strongroom", "CONTAINS", "SPDXRef-stdlib"},
		{"SPDXRef-strongroom", "CONTAINS", "SPDXRef-npm-react"},
		{"SPDXRef-strongroom-kms-pkcs11", "CONTAINS", "SPDXRef-github.com-miekg-pkcs11"},
		{"SPDXRef-strongroom-operator", "CONTAINS", "SPDXRef-sigs.k8s.io-controller-runtime"},
	} {
		if !slices.Contains(d.Relationships, sbom.Relationship{Element: want[0], Type: want[1], Related: want[2]}) {
			t.Errorf("there is no %+v", want)
		}
	}
}
