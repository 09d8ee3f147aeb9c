//go:build charts

package main

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
)

// testBill looks whether the bill holds what the programs are made of, each with its licence.
func testBill(t *testing.T, path string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var d document
	if err := json.Unmarshal(text, &d); err != nil {
		t.Fatal(err)
	}
	ids := map[string]bool{"SPDXRef-DOCUMENT": true}
	for _, p := range d.Packages {
		if ids[p.ID] || p.Version == "" || p.Declared == "" || p.Declared == unknown {
			t.Errorf("there is %+v", p)
		}
		ids[p.ID] = true
	}
	for _, r := range d.Relationships {
		if !ids[r.Element] || !ids[r.Related] {
			t.Errorf("%+v names what is not there", r)
		}
	}
	for _, want := range []relationship{
		{"SPDXRef-DOCUMENT", "DESCRIBES", "SPDXRef-strongroom"},
		{"SPDXRef-DOCUMENT", "DESCRIBES", "SPDXRef-strongroom-operator"},
		{"SPDXRef-strongroom", "CONTAINS", "SPDXRef-github.com-hashicorp-raft"},
		{"SPDXRef-strongroom", "CONTAINS", "SPDXRef-stdlib"},
		{"SPDXRef-strongroom", "CONTAINS", "SPDXRef-npm-react"},
		{"SPDXRef-strongroom-kms-pkcs11", "CONTAINS", "SPDXRef-github.com-miekg-pkcs11"},
		{"SPDXRef-strongroom-operator", "CONTAINS", "SPDXRef-sigs.k8s.io-controller-runtime"},
	} {
		if !slices.Contains(d.Relationships, want) {
			t.Errorf("there is no %+v", want)
		}
	}
}
