package credential

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

const (
	certificate = "-----BEGIN CERTIFICATE-----\nY2VydGlmaWNhdGU\n-----END CERTIFICATE-----\n"
	privateKey  = "-----BEGIN EC PRIVATE KEY-----\ncHJpdmF0ZQ\nc2Vjb25k\n-----END EC PRIVATE KEY-----\n"
	token       = "x7Kq92LmPz04RtYw5Vb1"
)

func toBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func secretsOf(key string, value any) (secrets []string) {
	for _, part := range Split(key, value) {
		if !part.IsPublic {
			secrets = append(secrets, part.Text)
		}
	}
	return secrets
}

func TestSettingsArePublic(t *testing.T) {
	for _, pair := range [][2]string{
		{"DB_HOST", "postgres-primary"}, {"dbUser", "shop_application"}, {"username", "Ann Müller"}, {"port", "5432"},
		{"x", "db.example.com"}, {"x", "kafka-0.kafka:9092,kafka-1.kafka:9092"}, {"x", "10.20.30.40"}, {"x", "fd00::1234"},
		{"x", "10.20.30.40:5432"}, {"x", "ops@example.com"}, {"x", "https://api.example.com/v1?debug=true"},
		{"dsn", "postgres://shop@db.example.com:5432/shop?sslmode=require"}, {"x", "jdbc:postgresql://db/shop"},
		{"token_url", "https://oauth2.example.com/token"}, {"secretName", "shop-database"}, {"ENVIRONMENT", "production"},
		{"client_id", "shop-frontend"}, {"key", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI ann@laptop"},
		{"tls.crt", certificate + certificate}, {"ca", toBase64(certificate)}, {"config", `{"host":"postgres-primary","port":5432}`},
		{"PGUSER", "postgres"}, {"PGDATABASE", "shop_production"}, {"AUTH0_DOMAIN", "dev-x7k2m9qp.us.auth0.com"},
		{"AUTH_DOMAIN", "login.example.com"}, {"AUTH_SERVER", "https://keycloak/realms/shop"}, {"STAGE", "production"},
		{"TOKEN_ISSUER", "https://dev-x7k2m9qp.us.auth0.com/oauth2/v1"}, {"DB_CONNECTION", "postgresql"}, {"KEYCLOAK_REALM", "internal"},
		{"AUTH_ENABLED", "disabled"}, {"cluster", "k8s-prod-eu1"}, {"x", "shop.c9akciq32xyz.us-east-1.rds.amazonaws.com:5432"},
		{"x", "mysql://db/shop?charset=utf8mb4&collation=utf8mb4_unicode_ci"}, {"key", "node-role.kubernetes.io/control-plane"},
	} {
		if got := secretsOf(pair[0], pair[1]); len(got) > 0 || len(Split(pair[0], pair[1])) == 0 {
			t.Errorf("%s=%s has the secrets %q, or no part", pair[0], pair[1], got)
		}
	}
}

func TestSecretsLookLikeSettings(t *testing.T) {
	for _, pair := range [][2]string{
		{"password", "correct.horse"}, {"PASSWORD_DB", "postgres"}, {"apiKey", "ops@example.com"}, {"x", "correcthorse"},
		{"secret_id", "0a1b2c3d-1111-2222-3333-444455556666"}, {"user", token}, {"user", "ann:correct$horse"},
		{"url", "https://hooks.example.com/services/" + token}, {"webhook_url", "https://example.com/abc"},
		{"url", "redis://:abc@cache"}, {"x", `["abc","def","ghi"]`}, {"x", toBase64("correct horse battery")},
		{"database", "Zq8-Lm3-Pw7-Xc2"}, {"server", "Vb6_Nn4_Kk2_Jj9"}, {"db", "aB3dE5gH7jK9mN1"}, {"login", "Tr0ub4dor-and-3"},
		{"api", "correct.horse.battery.staple"}, {"redis", "r3dis.pa55.word"}, {"admin", "Summer2026@corp.com"},
		{"url", "https://abcdefABCDEFghijklmn@o1.ingest.sentry.io/12"}, {"url", "https://hc-ping.com/abcDEFghiJKLmnoPQRstuv/backup"},
		{"password", "postgres-secret"}, {"client_id", "0a1b2c3d-1111-2222-3333-444455556666"}, {"name", "0123456789abcdef"},
	} {
		if got := secretsOf(pair[0], pair[1]); !slices.Contains(got, pair[1]) {
			t.Errorf("%s=%s has only the secrets %q", pair[0], pair[1], got)
		}
	}
}

func TestFindsEmbeddedSecrets(t *testing.T) {
	for _, test := range []struct {
		key   string
		value any
		want  string
	}{
		{"url", "postgres://shopuser:p%40ss%2Fword@db.example.com/shop", "p@ss/word"},
		{"url", "postgres://shopuser:p@ss/word@db.example.com/shop", "p@ss/word"},
		{"url", "amqp://shopuser:first-pass@a,amqp://shopuser:x@b", "first-pass"},
		{"url", "https://" + token + "@git.example.com/shop", token},
		{"url", "jdbc:postgresql://db.example.com/shop?user=shopuser&password=a%26b;c&ssl=true", "a&b;c"},
		{"dsn", "shopuser:correct@horse@tcp(db.example.com:3306)/shop", "correct@horse"},
		{"dsn", "host=db.example.com password=correct&horse user=shopuser", "correct&horse"},
		{"dsn", "Server=db.example.com;User Id=shopuser;Password=correct horse;Encrypt=true", "correct horse"},
		{"dsn", "db.example.com:6380,password=correct-horse,ssl=true", "correct-horse"},
		{"env", "DB_USER=shopuser\nDB_PASSWORD=correct; horse # note\nX_TOKEN=${FROM_ELSEWHERE}", "correct; horse"},
		{"env", "DB_USER=shopuser\nexport STRIPE='" + token + "'", token},
		{"yaml", "db:\r\n  host: db.example.com\r\n  password: \"correct horse\"\r\n", "correct horse"},
		{"json", `{"db":{"user":"shopuser","password":"correct\u0026horse"}}`, "correct&horse"},
		{"json", `{"auths":{"db.example.com":{"auth":"` + toBase64("shopuser:correct-horse") + `"}}}`, "correct-horse"},
		{"db", map[string]any{"user": "shopuser", "pins": []any{json.Number("12345678901234567890")}}, "12345678901234567890"},
		{"passwords", map[string]any{"user": "correcthorse"}, "correcthorse"},
		{"recovery_codes", "1111-2222\n3333-4444", "3333-4444"},
		{"bundle", certificate + privateKey, "cHJpdmF0ZQ\nc2Vjb25k"},
		{"bundle", toBase64(privateKey), "cHJpdmF0ZQ\nc2Vjb25k"},
		{"x", `-----BEGIN PRIVATE KEY-----\ncHJpdmF0ZQ\nc2Vjb25k\n-----END PRIVATE KEY-----`, "cHJpdmF0ZQ\nc2Vjb25k"},
		{"header", "Bearer eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJhIn0." + token, "eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJhIn0." + token},
		{"kubeconfig", "user:\n  client-key-data: " + toBase64(privateKey), "cHJpdmF0ZQ\nc2Vjb25k"},
		{"url", "jdbc:oracle:thin:shopuser/" + token + "@db.example.com:1521/shop", token},
		{"pgpass", "db.example.com:5432:shop:shopuser:" + token, token},
		{"pgpass", "db.example.com:5432:shop:shopuser:Xk9$mQ2&vL7<pR4", "Xk9$mQ2&vL7<pR4"},
		{"netrc", "machine db.example.com login shopuser password correct-horse", "correct-horse"},
		{"conf", "port 6379\nrequirepass correct-horse\n", "correct-horse"},
		{"xml", "<user>shopuser</user><password>correct&amp;horse</password>", "correct&horse"},
		{"args", "--password correct-horse --user shopuser", "correct-horse"},
		{"env", "DB_USER=shopuser\nDB_PASSWORD_OLD=correct-horse", "correct-horse"},
		{"conf", certificate + "password: correct-horse\n", "correct-horse"},
	} {
		got := secretsOf(test.key, test.value)
		if !slices.Contains(got, test.want) {
			t.Errorf("%v: want %q in %q", test.value, test.want, got)
		}
		for _, public := range []string{"shopuser", "db.example.com", "Y2VydGlmaWNhdGU", "${FROM_ELSEWHERE}"} {
			if slices.Contains(got, public) {
				t.Errorf("%v: %q is secret", test.value, public)
			}
		}
	}
}

func TestSettingsInDocumentsAreNotParts(t *testing.T) {
	document := strings.Join([]string{
		"existingSecret: postgres-credentials", "passwordKey: postgres-password", "key: node-role.kubernetes.io/control-plane",
		"certificate-authority-data: " + toBase64(certificate), "insecureSkipTLSVerify: true", "apiVersion: policy/v1beta1",
		"issuer=https://dev-x7k2m9qp.us.auth0.com/", "created: 2026-01-02T03:04:05Z", "# set the password elsewhere",
		"knownHost: git.example.com ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI", "secretKeys: [current_key]",
	}, "\n")
	if got := secretsOf("values.yaml", document); !slices.Equal(got, []string{document}) {
		t.Errorf("got %q", got)
	}
}
