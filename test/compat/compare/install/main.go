// Command install installs conda-forge's Vault for make compare, and prints the path of its binary.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

func main() {
	binDir, err := conda.Install(context.Background(), os.Stderr, "vault=2.0.1")
	if err != nil {
		fmt.Fprintf(os.Stderr, "%v\nTo use your own Vault: make compare VAULT=FILE\n", err)
		os.Exit(1)
	}
	fmt.Println(filepath.Join(binDir, "vault"))
}
