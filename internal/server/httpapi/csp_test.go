package httpapi

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestCustomPolicyKeepsOurDirectives(t *testing.T) {
	const ours = "default-src 'none'; script-src 'self'; connect-src 'self'"
	policy := func(values ...string) http.Header { return http.Header{cspHeader: values} }
	twoPolicies := []string{"connect-src a b; img-src c; default-src 'none'; script-src 'self'", "connect-src a b", "img-src c; connect-src b"}

	for name, tc := range map[string]struct {
		ui, listener CustomHeaders
		want         []string
	}{
		"none":  {listener: CustomHeaders{"default": {"X-Team": {"a"}}}, want: []string{ours}},
		"empty": {ui: CustomHeaders{"default": policy(" ; ,")}, want: []string{ours}},
		"case and spaces": {
			listener: CustomHeaders{"default": policy(" CONNECT-Src\thttps://A ;; sandbox;")},
			want:     []string{"CONNECT-Src\thttps://A; sandbox; default-src 'none'; script-src 'self'"},
		},
		"repeated directive": {
			listener: CustomHeaders{"default": policy("connect-src a; connect-src *")},
			want:     []string{"connect-src a; default-src 'none'; script-src 'self'"},
		},
		"default-src also limits scripts": {
			listener: CustomHeaders{"default": policy("default-src a")},
			want:     []string{"default-src a; script-src 'self'; connect-src 'self'", "default-src a"},
		},
		"two values": {ui: CustomHeaders{"default": policy("connect-src a b", "img-src c; connect-src b")}, want: twoPolicies},
		"comma":      {listener: CustomHeaders{"default": policy("connect-src a b, img-src c; connect-src b")}, want: twoPolicies},
		"most specific status": {
			listener: CustomHeaders{"default": policy("script-src *"), "2xx": policy("img-src *"), "200": policy("connect-src a")},
			want:     []string{"connect-src a; default-src 'none'; script-src 'self'"},
		},
		"listener and UI": {
			ui:       CustomHeaders{"default": policy("script-src 'none'; connect-src a")},
			listener: CustomHeaders{"default": policy("connect-src b")},
			want:     []string{"connect-src b; script-src 'none'; default-src 'none'"},
		},
	} {
		page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set(cspHeader, ours) })
		ui := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { tc.ui.Serve(page, w, r) })
		w := httptest.NewRecorder()
		tc.listener.Serve(ui, w, httptest.NewRequest(http.MethodGet, "/ui/", nil))

		if got := w.Header()[cspHeader]; !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}

	if got := mergeCSP(nil, []string{"img-src a"}); !slices.Equal(got, []string{"img-src a"}) {
		t.Errorf("a response without a policy gets %q", got)
	}
}
