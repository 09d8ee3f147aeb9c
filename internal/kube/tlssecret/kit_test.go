package tlssecret

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/kube"
)

// releasedCA is a CA that users have in their clusters, and releasedKit is its entry in a kit.
const (
	releasedCA = `-----BEGIN CERTIFICATE-----
MIIBkzCCATmgAwIBAgIQJjK0972eat0lpbRYTsp1WTAKBggqhkjOPQQDAjAoMSYw
JAYDVQQDEx12YXVsdC92YXVsdC10bHMgQ0EgMjAyNi0xMi0wMTAeFw0yNjExMzAy
MzU2MDBaFw0zNjExMjgwMDAxMDBaMCgxJjAkBgNVBAMTHXZhdWx0L3ZhdWx0LXRs
cyBDQSAyMDI2LTEyLTAxMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAExMnf1SVV
PD8p5+/MDdmDSb9KleQCYpjKP8dpeI0ZNherjtpyN9MQ/9IHi0sm6yVKqVy1V7NR
HuIoPuhSXPpNP6NFMEMwDgYDVR0PAQH/BAQDAgEGMBIGA1UdEwEB/wQIMAYBAf8C
AQAwHQYDVR0OBBYEFN1XED49OuMuLfXKyQPZ1c+tId7AMAoGCCqGSM49BAMCA0gA
MEUCIGAWdvrkyzrtu0fo3foShkBsbVLsyWjV60dQqSKc0SDsAiEA+WfwNLxXiVVg
8u1kMLKeKWK9gj1McO71q4w6zzIMmVQ=
-----END CERTIFICATE-----
`
	releasedKit = "vault/vault-tls:1796083260:2111443260:2745fe52c121ca669ad7c041c474125d5a296b04a5dc47bb1132b26be36cc7da:e3a9d9ac"
)

// installation is one Kubernetes namespace with recommended=true.
type installation struct {
	*testing.T
	api    *api
	client *kube.Client
	now    time.Time
}

func newInstallation(t *testing.T) *installation {
	api, client := newAPI(t)
	return &installation{t, api, client, time.Date(2027, 6, 1, 0, 0, 0, 0, time.UTC)}
}

// runJob returns ca.crt, and checks that clients with each of the trusted bundles connect.
func (i *installation) runJob(kit string, trusted ...[]byte) []byte {
	i.Helper()
	r := request()
	r.KeepInKit, r.KitCA = true, kit

	_, bundle := at(i.T, i.client, r, i.now, trusted...)
	return bundle
}

func (i *installation) read(name, key string) string {
	i.Helper()
	secret, err := i.client.Secret(i.Context(), "vault", name)
	if err != nil {
		i.Fatal(err)
	}
	return string(secret.Data[key])
}

func (i *installation) kit() string { return i.read("vault-tls-ca", KitKey) }

func (i *installation) expectState(kit string, want KitState) {
	i.Helper()
	if got := CompareKit(kit, i.kit(), i.read("vault-tls-ca-history", HistoryKey), i.now); got != want {
		i.Errorf("the kit is %q, want %q", got, want)
	}
}

func TestKitRestoresReleasedCA(t *testing.T) {
	retyped := strings.ToUpper(releasedKit[:70]) + "\r\n  " + releasedKit[70:] + "\n"
	for _, kit := range []string{releasedKit, retyped} {
		i := newInstallation(t)
		i.runJob(kit, []byte(releasedCA))
		i.expectState(kit, KitCurrent)

		writes := i.api.puts
		i.runJob(kit)
		if i.api.puts != writes || i.kit() != releasedKit {
			t.Errorf("a second run wrote %d times, and the next kit has %s", i.api.puts-writes, i.kit())
		}
	}

	// OpenSSL, unlike Go, also needs the same key ID.
	certs, _, _ := parse([]byte(releasedCA))
	restored, err := decodeKitEntry(releasedKit)
	if err != nil || restored.id() != (&authority{cert: certs[0]}).id() {
		t.Errorf("the restored CA differs: %v", err)
	}
}

func TestKitDoesNotRestoreDeletedCA(t *testing.T) {
	i := newInstallation(t)
	i.runJob(releasedKit)

	delete(i.api.objects, "vault-tls")
	delete(i.api.objects, "vault-tls-ca")
	i.runJob(releasedKit)
	i.expectState(releasedKit, KitOutdated)
}

func TestKitThatIsCorrectedLater(t *testing.T) {
	i := newInstallation(t)
	mistyped := strings.Replace(releasedKit, ":1", ":7", 1)
	newCA := i.runJob(mistyped)
	i.expectState(mistyped, KitMistyped)

	i.runJob(releasedKit, newCA)
	i.expectState(releasedKit, KitUnused)

	delete(i.api.objects, "vault-tls-ca")
	i.runJob(releasedKit, []byte(releasedCA))
	i.expectState(releasedKit, KitCurrent)

	if bundle := i.runJob(releasedKit); strings.Contains(string(bundle), string(newCA)) {
		t.Error("the deleted CA is still trusted")
	}
}

func TestKitDuringRotation(t *testing.T) {
	old := newInstallation(t)
	firstCA := old.runJob("")
	firstKit := old.kit()

	old.now = old.now.AddDate(7, 1, 0)
	bothCAs := old.runJob(firstKit, firstCA)
	old.expectState(firstKit, KitOutdated)

	recovered := newInstallation(t)
	recovered.now = old.now
	recovered.runJob(old.kit(), firstCA, bothCAs)

	recovered.now = old.now.AddDate(4, 0, 0)
	recovered.runJob(old.kit(), bothCAs)
	recovered.expectState(old.kit(), KitCurrent)
}

func FuzzKit(f *testing.F) {
	f.Add(releasedKit[:len(releasedKit)-9])
	f.Fuzz(func(t *testing.T, fields string) {
		decoded, err := decodeKit(fields + ":" + checksum(fields))
		if err != nil {
			return
		}

		if again, err := decodeKit(encodeKit(decoded)); err != nil || len(again) != len(decoded) {
			t.Errorf("%d of %d CAs survived: %v", len(again), len(decoded), err)
		}
	})
}
