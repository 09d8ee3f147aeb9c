package vaulttest

import "time"

// Deprecated: Use [Auth.Leasing].
func (s *Server) Leasing() int { return s.Auth.Leasing() }

// Deprecated: Use [Auth.Logins].
func (s *Server) Logins(role string) int { return s.Auth.Logins(role) }

// Deprecated: Use [Auth.RevokeAll].
func (s *Server) RevokeAll() { s.Auth.RevokeAll() }

// Deprecated: Use [Auth.SetRole].
func (s *Server) SetRole(name string, role Role) { s.Auth.SetRole(name, role) }

// Deprecated: Use [Auth.Tokens].
func (s *Server) Tokens() int { return s.Auth.Tokens() }

// Deprecated: Use [Engines.Asked].
func (s *Server) Asked(path string) string { return s.Engines.Asked(path) }

// Deprecated: Use [Engines.Leases].
func (s *Server) Leases() []string { return s.Engines.Leases() }

// Deprecated: Use [Engines.Renewals].
func (s *Server) Renewals() int { return s.Engines.Renewals() }

// Deprecated: Use [Engines.Revoked].
func (s *Server) Revoked() []string { return s.Engines.Revoked() }

// Deprecated: Use [Engines.Rotate].
func (s *Server) Rotate() { s.Engines.Rotate() }

// Deprecated: Use [Engines.SetLeases].
func (s *Server) SetLeases(ttl time.Duration, renewable bool) { s.Engines.SetLeases(ttl, renewable) }

// Deprecated: Use [KV.Custom].
func (s *Server) Custom(name string) map[string]string { return s.KV.Custom(name) }

// Deprecated: Use [KV.Delete].
func (s *Server) Delete(name string, destroy bool) { s.KV.Delete(name, destroy) }

// Deprecated: Use [KV.Describe].
func (s *Server) Describe(name string, key string, value string) { s.KV.Describe(name, key, value) }

// Deprecated: Use [KV.Put].
func (s *Server) Put(name string, data map[string]any) { s.KV.Put(name, data) }

// Deprecated: Use [KV.Remove].
func (s *Server) Remove(name string) { s.KV.Remove(name) }

// Deprecated: Use [KV.SetMount].
func (s *Server) SetMount(path string, version int) { s.KV.SetMount(path, version) }

// Deprecated: Use [KV.Versions].
func (s *Server) Versions(name string) []map[string]any { return s.KV.Versions(name) }

// Deprecated: Use [Reports.Consumers].
func (s *Server) Consumers() map[string]Consumer { return s.Reports.Consumers() }

// Deprecated: Use [Reports.Lose].
func (s *Server) LoseReports() { s.Reports.Lose() }

// SetReports forgets all reports, and sets whether the server accepts new ones.
//
// Deprecated: Use [Reports.Begin].
func (s *Server) SetReports(accept bool) {
	r := s.Reports
	r.mu.Lock()
	defer r.mu.Unlock()

	r.begun = accept
	r.asked = nil
	r.held = make(map[string]map[string]Consumer)
}
