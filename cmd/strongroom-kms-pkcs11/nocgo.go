//go:build !cgo

package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr,
		"strongroom-kms-pkcs11 was built without cgo, so it cannot load a PKCS#11 library: build it with \"make pkcs11\"")
	os.Exit(1)
}
