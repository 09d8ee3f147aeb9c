//go:build services

package mysqltest

import (
	"slices"
	"testing"
)

func TestUsersSurviveARestart(t *testing.T) {
	s := New(t)
	t.Log(s.Query(t, "SELECT VERSION()"))
	s.Query(t, "CREATE USER 'v-a'@'%' IDENTIFIED BY 'one'; CREATE USER 'v-a'@'10.%' IDENTIFIED BY 'two'")
	s.Stop(t)
	if s.Login("v-a", "one") == nil {
		t.Error("a stopped server accepts a login")
	}
	s.Start(t)
	if err := s.Login("v-a", "one"); err != nil || s.Login("v-a", "two") == nil {
		t.Errorf("only the right password must log in: %v", err)
	}
	if users, hosts := s.Users(t, "v-"), s.Hosts(t, "v-a"); !slices.Equal(users, []string{"v-a"}) || !slices.Equal(hosts, []string{"%", "10.%"}) {
		t.Errorf("users %q, hosts %q", users, hosts)
	}
}
