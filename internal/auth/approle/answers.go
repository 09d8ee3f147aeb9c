package approle

type roleIDInfo struct {
	RoleID string `json:"role_id"`
}

// propertyInfo is one of what a role has.
type propertyInfo struct {
	Policies        []string `json:"token_policies,omitempty"`
	TTL             int64    `json:"token_ttl,omitempty"`
	MaxTTL          int64    `json:"token_max_ttl,omitempty"`
	Period          int64    `json:"token_period,omitempty"`
	NumUses         int64    `json:"token_num_uses,omitempty"`
	BoundCIDRs      []string `json:"token_bound_cidrs,omitempty"`
	OldPolicies     []string `json:"policies,omitempty"`
	OldPeriod       int64    `json:"period,omitempty"`
	BindSecretID    bool     `json:"bind_secret_id,omitempty"`
	SecretIDCIDRs   []string `json:"secret_id_bound_cidrs,omitempty"`
	OldCIDRs        []string `json:"bound_cidr_list,omitempty"`
	SecretIDNumUses int64    `json:"secret_id_num_uses,omitempty"`
	SecretIDTTL     int64    `json:"secret_id_ttl,omitempty"`
	LocalSecretIDs  bool     `json:"local_secret_ids,omitempty"`
}

// secretMade is a new secret id, shown once.
type secretMade struct {
	SecretID string `json:"secret_id"`
	Accessor string `json:"secret_id_accessor"`
	TTL      int64  `json:"secret_id_ttl" help:"Lifetime in seconds. 0 means that the secret ID never expires."`
	NumUses  int64  `json:"secret_id_num_uses" help:"Number of uses. 0 is unlimited."`
}

type secretInfo struct {
	Accessor   string            `json:"secret_id_accessor"`
	TTL        int64             `json:"secret_id_ttl" help:"Lifetime in seconds. 0 means that the secret ID never expires."`
	NumUses    int64             `json:"secret_id_num_uses" help:"Remaining uses. 0 is unlimited."`
	Created    string            `json:"creation_time"`
	Updated    string            `json:"last_updated_time"`
	Expires    string            `json:"expiration_time" help:"Expiry time. 0001-01-01T00:00:00Z means that the secret ID never expires."`
	Metadata   map[string]string `json:"metadata"`
	CIDRs      []string          `json:"cidr_list"`
	TokenCIDRs []string          `json:"token_bound_cidrs"`
}
