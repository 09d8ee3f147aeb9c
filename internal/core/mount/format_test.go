package mount

import (
	"testing"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored forms to docs/format/vectors/core.txt.
func TestStored(t *testing.T) {
	kv := Entry{Path: "secret/", Type: "kv", Description: "of the apps", Accessor: "kv_0a1b2c3d", UUID: "6c2ba10a-7d3f-4a44-9d3c-1b2e3f405162", Options: map[string]string{"version": "2"}}
	userpass := Entry{Path: "auth/people/", Type: "userpass", Accessor: "auth_userpass_4e5f6071", UUID: "0f1e2d3c-4b5a-4978-8695-a4b3c2d1e0f0", Local: true, SealWrap: true,
		Config: Config{DefaultLeaseTTL: 3600, MaxLeaseTTL: 86400, ForceNoCache: true, ListingVisibility: "unauth", TokenType: "batch", AuditNonHMACRequestKeys: []string{"a"},
			AuditNonHMACResponseKeys: []string{"b"}, PassthroughRequestHeaders: []string{"X-A"}, AllowedResponseHeaders: []string{"X-B"},
			UserLockout: &UserLockout{Disable: true, Threshold: 3, Duration: 600, Reset: 900}}}
	storagetest.Vectors(t, "../../../docs/format/vectors/core.txt", &Table{Entries: []Entry{kv, userpass}}, &doomed{Namespace: "root", Entry: kv})
}
