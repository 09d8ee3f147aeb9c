// Serve runs the stand-in for GitHub until its standard input is closed. It prints the base_url.
package main

import (
	"fmt"
	"io"
	"os"

	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

func main() {
	s := githubtest.Start()
	defer s.Close()
	fmt.Println(s.URL)
	_, _ = io.Copy(io.Discard, os.Stdin)
}
