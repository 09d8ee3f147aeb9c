package component

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// adviseHeap has the kernel use huge pages for the first 256 MiB of the heap, where its settings leave that to programs. On a
// virtual machine, page faults took a tenth of the API server's processor time. Memory that nobody uses stays free.
func adviseHeap() {
	first := make([]byte, 256<<20)
	_ = unix.Madvise(first, unix.MADV_HUGEPAGE) // without huge pages, everything works as well
	runtime.KeepAlive(first)
	runtime.GC() // frees it; the advice stays
}
