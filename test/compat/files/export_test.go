package files_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
)

// export describes the records that the manual tells users to read. The others are the server's own.
func export(r *run) {
	r.startServer("")
	r.writeSecret()
	r.write("secret/metadata/app", fields{"max_versions": 5, "custom_metadata": fields{"owner": "ops"}})
	r.write("sys/policies/acl/reader", fields{"policy": `path "secret/*" { capabilities = ["read"] }`})

	identity, err := age.GenerateX25519Identity() //lint:ignore SA1019 released commands take these keys
	r.check(err)
	r.vault("operator", "export", "-age", identity.Recipient().String(), "all.age")
	r.vault("operator", "export", "-unencrypted", "all.json")
	r.describeModes("all.age", "all.json")

	decrypted, err := age.Decrypt(bytes.NewReader(r.readFile("all.age")), identity)
	r.check(err)
	plaintext, err := io.ReadAll(decrypted)
	r.check(err)
	r.describeJSON("decrypted header", []byte(lines(plaintext)[0]), "format", "version")

	all := lines(r.readFile("all.json"))
	body, footer := all[:len(all)-1], all[len(all)-1]
	r.describeJSON("header", []byte(body[0]), "format", "version")
	r.describeJSON("footer", []byte(footer))

	checksum := fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(body, "\n")+"\n")))
	r.factIf(strings.Contains(footer, checksum), "the footer has the checksum of all other lines")

	for _, line := range body[1:] {
		var record struct{ Key string }
		r.check(json.Unmarshal([]byte(line), &record))

		for _, suffix := range []string{"/s/app", "/v/app/1", "/policy/reader", "/token/key"} {
			if strings.HasSuffix(record.Key, suffix) {
				r.describeJSON(record.Key, []byte(line), "mount", "type", "text", "password", "current_version")
			}
		}
	}
}
