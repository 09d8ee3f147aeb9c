package httpapi_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// large is a valid body of about size bytes, most of it in a parameter that is passed over.
func large(size int) string {
	var b strings.Builder
	b.WriteString(`{"data":{"a":"b"},"more":{`)
	for i := 0; b.Len() < size; i++ {
		fmt.Fprintf(&b, `"k%d":%q,`, i, strings.Repeat("v", 100<<10))
	}
	return b.String() + `"end":""}}`
}

// Only who has a valid token may send more than 1 MiB, and what is refused is not read to its end.
func TestLargeBodies(t *testing.T) {
	t.Parallel()
	p := cluster(t, 1)[0]
	shares, root := p.initialize()
	body := large(3 << 20)
	if code, answer := p.call("POST", "secret/data/x", root, body); code != 503 || !strings.Contains(answer, "sealed") {
		t.Errorf("sealed: %d %s", code, answer)
	}
	for _, path := range []string{"sys/unseal", "secret/data/x"} { // a sealed node cannot check a token
		if code, _, answer := p.send("POST", path, "x", io.MultiReader(strings.NewReader(body))); code != 413 {
			t.Errorf("sealed, %s: %d %.100s", path, code, answer)
		}
	}
	p.unseal(shares)
	p.want(204, "", "POST", "sys/mounts/secret", root, `{"type":"kv","options":{"version":"2"}}`)
	for _, token := range []string{"", "x", "hvs.CAESIJ"} {
		p.want(413, "without a valid token", "POST", "secret/data/x", token, body)
		// Nothing tells how much will come.
		code, _, answer := p.send("POST", "secret/data/x", token, io.MultiReader(strings.NewReader(body)))
		if code != 413 {
			t.Errorf("token %q: %d %s", token, code, answer)
		}
	}
	p.want(200, `"version":1`, "POST", "secret/data/x", root, body)
	if code, _, answer := p.send("POST", "secret/data/x", root, io.MultiReader(strings.NewReader(body))); code != 200 {
		t.Errorf("no length: %d %s", code, answer)
	}
}

// However many send large bodies as slowly as they can, small requests are served.
func TestSlowLargeBodies(t *testing.T) {
	t.Parallel()
	p := cluster(t, 1)[0]
	shares, root := p.initialize()
	p.unseal(shares)
	p.want(204, "", "POST", "sys/mounts/secret", root, `{"type":"kv","options":{"version":"2"}}`)

	// A body of unknown length reserves max_request_size, so these queue whatever their size.
	// Keep them small, or the last ones exceed max_request_duration on a busy machine.
	const clients = 20
	body := large(1 << 20)
	var rest []*io.PipeWriter
	answers := make(chan int, clients)
	for i := range clients {
		in, out := io.Pipe()
		rest = append(rest, out)
		go func() {
			code, _, _ := p.send("POST", fmt.Sprint("secret/data/slow-", i), root, in)
			answers <- code
		}()
		if _, err := out.Write([]byte(body[:100<<10])); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 20 {
		began := time.Now()
		p.want(200, "", "POST", "secret/data/small", root, fmt.Sprintf(`{"data":{"i":"%d"}}`, i))
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("a small request took %v", took)
		}
	}
	for _, out := range rest {
		go func() {
			_, _ = io.WriteString(out, body[100<<10:]) // the answer says it
			out.Close()
		}()
	}
	for range clients {
		if code := <-answers; code != 200 {
			t.Errorf("a large request: %d", code)
		}
	}
}
