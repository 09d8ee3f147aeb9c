package nometadata

import (
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"cloud.google.com/go/compute/metadata"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
)

// recorder notes the host of each request, and dials nothing.
type recorder struct{ hosts []string }

func (r *recorder) RoundTrip(req *http.Request) (*http.Response, error) {
	r.hosts = append(r.hosts, req.URL.Host)
	return &http.Response{StatusCode: http.StatusForbidden, Body: io.NopCloser(strings.NewReader("{}")), Request: req}, nil
}

func TestLibrariesStayOnLoopback(t *testing.T) {
	for _, variable := range Env() {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	seen := new(recorder)
	client := &http.Client{Transport: seen}
	imds.New(imds.Options{HTTPClient: client}).GetRegion(t.Context(), nil)
	metadata.NewClient(client).GetWithContext(t.Context(), "instance/id")
	azure, err := azidentity.NewManagedIdentityCredential(&azidentity.ManagedIdentityCredentialOptions{Transport: client})
	if err != nil {
		t.Fatal(err)
	}
	azure.GetToken(t.Context(), policy.TokenRequestOptions{Scopes: []string{"https://vault.azure.net/.default"}})
	if want := []string{"127.0.0.1:0", "127.0.0.1:0"}; !slices.Equal(seen.hosts, want) {
		t.Errorf("the libraries would dial %v, want %v", seen.hosts, want)
	}
}

func TestMakefileHasTheSameValues(t *testing.T) {
	makefile, err := os.ReadFile("../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	for _, variable := range Env() {
		if line := "\nexport " + strings.Replace(variable, "=", " := ", 1) + "\n"; !strings.Contains(string(makefile), line) {
			t.Errorf("the Makefile lacks %q", line)
		}
	}
}
