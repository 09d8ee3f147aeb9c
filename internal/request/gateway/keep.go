package gateway

import (
	"encoding/json"
	"errors"

	"github.com/strongroom/strongroom/internal/core/token"
)

// ConvertWrappedResponse converts an API response body that another server wrapped into this server's stored form.
func ConvertWrappedResponse(body []byte) ([]byte, error) {
	var in struct {
		Data      json.RawMessage
		Warnings  []string
		MountType string `json:"mount_type"`
		LeaseID   string `json:"lease_id"`
		TTL       int64  `json:"lease_duration"`
		Renewable bool
		Auth      *struct {
			ClientToken      string `json:"client_token"`
			Accessor         string
			Policies         []string
			TokenPolicies    []string `json:"token_policies"`
			IdentityPolicies []string `json:"identity_policies"`
			Metadata         map[string]string
			LeaseDuration    int64 `json:"lease_duration"`
			Renewable        bool
			Orphan           bool
			EntityID         string `json:"entity_id"`
			Type             string `json:"token_type"`
			NumUses          int    `json:"num_uses"`
		}
	}
	if err := json.Unmarshal(body, &in); err != nil {
		return nil, errors.New("not an API response")
	}

	k := kept{Data: in.Data, Warnings: in.Warnings, MountType: in.MountType}
	if string(k.Data) == "null" {
		k.Data = nil
	}

	// Vault wraps a non-JSON response, such as a PEM certificate, as these fields of data.
	raw := new(keptRaw)
	err := json.Unmarshal(in.Data, raw)
	isRaw := err == nil && raw.ContentType != "" && raw.Status >= 200 && raw.Status < 600
	if isRaw {
		k.Data = nil
		k.Raw = raw
	}

	if in.LeaseID != "" || in.TTL != 0 {
		k.Lease = &keptLease{in.LeaseID, in.TTL, in.Renewable}
	}

	if a := in.Auth; a != nil {
		t := &token.Token{
			Accessor:  a.Accessor,
			Policies:  a.TokenPolicies,
			Meta:      a.Metadata,
			TTL:       a.LeaseDuration,
			Renewable: a.Renewable,
			EntityID:  a.EntityID,
			MaxUses:   a.NumUses,
			Uses:      a.NumUses,
		}
		if t.Policies == nil {
			t.Policies = a.Policies
		}
		t.Expires = a.LeaseDuration
		if !a.Orphan {
			t.Parent = "elsewhere" // the response does not identify the parent
		}
		if a.Type == token.Batch {
			t.Type = token.Batch
		}

		k.Auth = &keptAuth{
			ClientToken:      a.ClientToken,
			Token:            t,
			LeaseDuration:    a.LeaseDuration,
			EntityID:         a.EntityID,
			IdentityPolicies: a.IdentityPolicies,
		}
	}
	return k.encode()
}
