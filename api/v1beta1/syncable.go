package v1beta1

// CommonStatus returns the part of the status that all kinds share.
func (s *VaultStaticSecret) CommonStatus() *Status { return &s.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (s *VaultDynamicSecret) CommonStatus() *Status { return &s.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (s *VaultPKISecret) CommonStatus() *Status { return &s.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (s *SecretTransformation) CommonStatus() *Status { return &s.Status.Status }

// SyncStatus returns the status shared by all kinds that write a Secret.
func (s *VaultSecret) SyncStatus() *SyncStatus { return &s.Status.SyncStatus }

// SyncStatus returns the status shared by all kinds that write a Secret.
func (s *VaultStaticSecret) SyncStatus() *SyncStatus { return &s.Status.SyncStatus }

// SyncStatus returns the status shared by all kinds that write a Secret.
func (s *VaultDynamicSecret) SyncStatus() *SyncStatus { return &s.Status.SyncStatus }

// SyncStatus returns the status shared by all kinds that write a Secret.
func (s *VaultPKISecret) SyncStatus() *SyncStatus { return &s.Status.SyncStatus }

// CopiedTo returns the namespaces that the target Secret has been copied to, or is about to be copied to.
func (s *VaultSecret) CopiedTo() *[]string { return &s.Status.Copies }
