package cli

import (
	"strings"
	"testing"
)

func TestShownKey(t *testing.T) {
	for argument, want := range map[string]string{
		"c2VjcmV0MTI=":                      "c2V***",
		"WDJrTGRXUTlnaUZYSmRnYw==":          "WDJ***",
		"YQ==":                              "***",
		"postgres://u:hunter2@db/x?ssl=on":  "postgres://***@db/x?ssl",
		"postgres://u:hunter2=x@db/x":       "postgres://***",
		"u:hunter2@tcp(db)/x?parseTime=yes": "***@tcp(db)/x?parseTime",
		"u:hunter2==@tcp(db)/x":             "***",
		"postgres://u:p@hunter2=x@db/x":     "postgres://***",
		"u:hunter2@tcp(db)/x?cb://a=b":      "***@tcp(db)/x?cb://a",
		"user:ann@example.com=1":            "user:ann@example.com",
		"u:hunter2@/db?parseTime=true":      "***@/db?parseTime",
		"u:hunter2@db:5432/x?ssl=on":        "***@db:5432/x?ssl",
		"u:hunter2@cloudsql(p:r:i)/x?a=b":   "***@cloudsql(p:r:i)/x?a",
		"u:hunter2==@/db":                   "***",
		"u:hunter2=x@tcp(db)/x":             "***",
		" postgres://u:hunter2@db/x?a=b":    " postgres://***@db/x?a",
		"https://ab/hunter2@host/x?a=b":     "https://***@host/x?a",
		"https://hunter2==@host/x":          "https://***",
		"db:dsn=u:hunter2@tcp(db)/x":        "db:dsn",
		"dsn=u:hunter2@tcp(db)/x":           "dsn",
		"url=postgres://u:hunter2@db/x":     "url",
		"DBHosts=":                          "DBHosts",
		"allowedURLs=":                      "allowedURLs",
		"AdminEmails=":                      "AdminEmails",
		"S3BUCKETKEY=":                      "S3BUCKETKEY",
		"log4jconfig=":                      "log4jconfig",
		"ann@example.com=1":                 "ann@example.com",
		"Email:From=ann@example.com":        "Email:From",
		"https://example.com=ann@example":   "https://example.com",
	} {
		key, value, _ := strings.Cut(argument, "=")
		if got := ShownKey(key, value); got != want {
			t.Errorf("%s is shown as %s, want %s", argument, got, want)
		}
	}
}
