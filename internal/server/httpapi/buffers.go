package httpapi

import "sync"

// largestBuffer is the largest buffer to reuse, in bytes. It fits a LIST of about 50,000 names.
const largestBuffer = 1 << 20

// buffers pools response buffers (BenchmarkList).
type buffers struct{ pool sync.Pool }

func (b *buffers) get() *[]byte {
	if buf, ok := b.pool.Get().(*[]byte); ok {
		return buf
	}
	return new([]byte)
}

// put wipes buf, which may hold a secret, and returns it to the pool.
func (b *buffers) put(buf *[]byte) {
	clear(*buf)
	*buf = (*buf)[:0]
	if cap(*buf) <= largestBuffer {
		b.pool.Put(buf)
	}
}
