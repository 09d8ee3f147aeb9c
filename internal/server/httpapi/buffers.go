package httpapi

import "sync"

// largestBuffer is the size of the largest buffer that is used again, in bytes. It holds a LIST of some 50,000 names.
const largestBuffer = 1 << 20

// buffers holds the memory of answers for reuse (BenchmarkList).
type buffers struct{ pool sync.Pool }

// get returns an empty buffer.
func (b *buffers) get() *[]byte {
	if buf, ok := b.pool.Get().(*[]byte); ok {
		return buf
	}
	return new([]byte)
}

// put wipes buf, which may hold a secret, and takes it back.
func (b *buffers) put(buf *[]byte) {
	clear(*buf)
	if *buf = (*buf)[:0]; cap(*buf) <= largestBuffer {
		b.pool.Put(buf)
	}
}
