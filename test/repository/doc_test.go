// Package repository_test checks the repository itself: its layers, licences, docs and scripts.
package repository_test

// root is the repository's root. Each test changes to it, because Go's test cache would miss a change of directory in TestMain.
const root = "../.."
