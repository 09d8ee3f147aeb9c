package mysql

import (
	"strings"
	"testing"
)

func TestAccountsOf(t *testing.T) {
	for text, want := range map[string]string{ // ? marks an incomplete list
		createTwo: "'{{name}}'@`10.%` '{{name}}'@`127.0.0.1`",
		"create user if not exists {{username}} identified by '{{password}}'":                        "'{{name}}'@`%`",
		"CREATE USER \"{{name}}\"@LocalHost, `{{name}}` @ 'a`b''c', '{{name}}'@''":                   "'{{name}}'@`%` '{{name}}'@`a``b'c` '{{name}}'@`localhost`",
		"CREATE USER '{{name}}'@'::1' IDENTIFIED BY '{{password}}','{{name}}'":                       "'{{name}}'@`%` '{{name}}'@`::1`",
		"GRANT EXECUTE ON `{{name}}`.* TO 'app_{{name}}'@'10.%' IDENTIFIED BY '{{password}}'":        "'app_{{name}}'@`10.%`",
		"CREATE DATABASE IF NOT EXISTS `{{name}}`; CREATE USER {{name}}@h -- , '{{name}}'@'comment'": "'{{name}}'@`h`",
		"CREATE USER '{{name}}'@h; INSERT INTO log VALUES (1, '{{name}}'); /*!50700 CALL p() */":     "'{{name}}'@`%` '{{name}}'@`h`?",
		"CREATE USER '{{name}}'@h; INSERT INTO log VALUES (1, '{{name}}')":                           "'{{name}}'@`h`",
		`SET @s = "CREATE USER '{{name}}'@'10.%'"; PREPARE s FROM @s; EXECUTE s`:                     "'{{name}}'@`%` '{{name}}'@`10.%`?",
		"SELECT create_user('{{name}}', '{{password}}')":                                             "'{{name}}'@`%`?",
		"CREATE USER '{{name}}'@h; CREATE USER '{{name}}'@'unclosed":                                 "'{{name}}'@`%` '{{name}}'@`h`?",
	} {
		a := AccountsOf([]string{text})
		got := strings.Join(a.Names, " ")
		if a.Incomplete {
			got += "?"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
