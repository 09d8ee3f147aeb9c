// Package partialwrites tests one property of the whole API: a write that names one field changes no other.
//
// Routes and fields come from the server's OpenAPI document. Each route that accepts a write must have an object in
// testdata/objects.yaml, or a reason in testdata/actions.yaml. A new field needs no entry if generated values suit it.
//
// Each field has two values. An object starts with the first ones. Each field is then written alone: with both values, an
// empty one and an invalid one. Last, all fields go to their second value and back, in a random order. So a field that can
// change must survive with two values, of which at most one is its default. Passwords and keys are read from a storage export.
//
// A rejected write must change nothing. A field that no write changes fails the test, unless its object gives a reason.
//
// If a route's description has the sentence engine.Replaces, a POST must instead forget every omitted field.
//
// To try other values and orders:
//
//	go test ./test/partialwrites -seed 2
package partialwrites
