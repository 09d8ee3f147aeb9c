// Command probe prints what a Go binary sees of the emulated machine.
package main

import (
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/cpu"
)

func main() {
	fmt.Printf("%s pages=%d aes=%t atomics=%t\n", runtime.GOARCH, os.Getpagesize(), cpu.ARM64.HasAES, cpu.ARM64.HasATOMICS)
}
