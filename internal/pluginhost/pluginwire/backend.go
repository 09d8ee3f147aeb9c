package pluginwire

// The messages of the service pb.Backend. Durations are nanoseconds.

// SetupArgs creates an instance of a secrets engine or auth method.
type SetupArgs struct {
	Message
	BrokerID    uint32            `protobuf:"varint,1,opt,name=broker_id,proto3"` // of the connection for its callbacks
	Config      map[string]string `protobuf:"bytes,2,rep,name=config,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
	BackendUUID string            `protobuf:"bytes,3,opt,name=backend_uuid,proto3"`
}

// InitializeReply is the result of Initialize.
type InitializeReply struct {
	Message
	Err *Error `protobuf:"bytes,1,opt,name=err,proto3"`
}

// PathsReply is the result of SpecialPaths.
type PathsReply struct {
	Message
	Paths *Paths `protobuf:"bytes,1,opt,name=paths,proto3"`
}

// Paths has the patterns of the paths that need sudo, or no token.
type Paths struct {
	Message
	Sudo   []string `protobuf:"bytes,1,rep,name=sudo,proto3"`
	Public []string `protobuf:"bytes,2,rep,name=public,proto3"`
}

// RequestArgs is the argument of HandleRequest and HandleExistenceCheck.
type RequestArgs struct {
	Message
	Request *Request `protobuf:"bytes,2,opt,name=request,proto3"`
}

// RequestReply is the result of HandleRequest. It may have both fields.
type RequestReply struct {
	Message
	Response *Response `protobuf:"bytes,1,opt,name=response,proto3"`
	Err      *Error    `protobuf:"bytes,2,opt,name=err,proto3"`
}

// ExistenceReply is the result of HandleExistenceCheck.
type ExistenceReply struct {
	Message
	Checked bool   `protobuf:"varint,1,opt,name=checked,proto3"` // false: the path has no such check
	Exists  bool   `protobuf:"varint,2,opt,name=exists,proto3"`
	Err     *Error `protobuf:"bytes,3,opt,name=err,proto3"`
}

// Request is a request to a plugin. It has no field for the client's token.
type Request struct {
	Message
	ID              string             `protobuf:"bytes,1,opt,name=id,proto3"`
	Operation       string             `protobuf:"bytes,3,opt,name=operation,proto3"`
	Path            string             `protobuf:"bytes,4,opt,name=path,proto3"`
	Data            string             `protobuf:"bytes,5,opt,name=data,proto3"` // a JSON object
	Secret          *Secret            `protobuf:"bytes,6,opt,name=secret,proto3"`
	Auth            *Auth              `protobuf:"bytes,7,opt,name=auth,proto3"`
	Headers         map[string]*Header `protobuf:"bytes,8,rep,name=headers,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
	DisplayName     string             `protobuf:"bytes,11,opt,name=display_name,proto3"`
	MountPoint      string             `protobuf:"bytes,12,opt,name=mount_point,proto3"`
	MountType       string             `protobuf:"bytes,13,opt,name=mount_type,proto3"`
	MountAccessor   string             `protobuf:"bytes,14,opt,name=mount_accessor,proto3"`
	WrapTTL         *Number            `protobuf:"bytes,15,opt,name=wrap_ttl,proto3"`
	EntityID        string             `protobuf:"bytes,17,opt,name=entity_id,proto3"`
	Unauthenticated bool               `protobuf:"varint,19,opt,name=unauthenticated,proto3"`
	Connection      *Connection        `protobuf:"bytes,20,opt,name=connection,proto3"`
}

type Response struct {
	Message
	Secret   *Secret            `protobuf:"bytes,1,opt,name=secret,proto3"`
	Auth     *Auth              `protobuf:"bytes,2,opt,name=auth,proto3"`
	Data     string             `protobuf:"bytes,3,opt,name=data,proto3"` // a JSON object, or null
	Redirect string             `protobuf:"bytes,4,opt,name=redirect,proto3"`
	Warnings []string           `protobuf:"bytes,5,rep,name=warnings,proto3"`
	WrapTTL  *Number            `protobuf:"bytes,6,opt,name=wrap_ttl,proto3"`
	Headers  map[string]*Header `protobuf:"bytes,7,rep,name=headers,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
}

type Header struct {
	Message
	Values []string `protobuf:"bytes,1,rep,name=values,proto3"`
}

type Error struct {
	Message
	Type   uint32 `protobuf:"varint,1,opt,name=type,proto3"`
	Text   string `protobuf:"bytes,2,opt,name=text,proto3"`
	Status int64  `protobuf:"varint,3,opt,name=status,proto3"` // the HTTP status of ErrorWithStatus
}

// The values of Error.Type that select an HTTP status.
const (
	ErrorUser                 = 1
	ErrorWithStatus           = 3
	ErrorBadRequest           = 4
	ErrorUnsupportedOperation = 5
	ErrorUnsupportedPath      = 6
	ErrorInvalidRequest       = 7
	ErrorPermissionDenied     = 8
)

type Secret struct {
	Message
	Lease    *Lease `protobuf:"bytes,1,opt,name=lease,proto3"`
	Internal string `protobuf:"bytes,2,opt,name=internal,proto3"` // a JSON object, or null
	LeaseID  string `protobuf:"bytes,3,opt,name=lease_id,proto3"`
}

// Lease has the times of a secret or token.
type Lease struct {
	Message
	TTL       int64      `protobuf:"varint,1,opt,name=ttl,proto3"`
	Renewable bool       `protobuf:"varint,2,opt,name=renewable,proto3"`
	Increment int64      `protobuf:"varint,3,opt,name=increment,proto3"`
	Issued    *Timestamp `protobuf:"bytes,4,opt,name=issued,proto3"` // required in a request
	MaxTTL    int64      `protobuf:"varint,5,opt,name=max_ttl,proto3"`
}

type Timestamp struct {
	Message
	Seconds int64 `protobuf:"varint,1,opt,name=seconds,proto3"`
	Nanos   int32 `protobuf:"varint,2,opt,name=nanos,proto3"`
}

// Auth is the result of a login.
type Auth struct {
	Message
	Lease           *Lease            `protobuf:"bytes,1,opt,name=lease,proto3"`
	Internal        string            `protobuf:"bytes,2,opt,name=internal,proto3"` // a JSON object, or null
	DisplayName     string            `protobuf:"bytes,3,opt,name=display_name,proto3"`
	Policies        []string          `protobuf:"bytes,4,rep,name=policies,proto3"`
	Metadata        map[string]string `protobuf:"bytes,5,rep,name=metadata,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
	Period          int64             `protobuf:"varint,8,opt,name=period,proto3"`
	NumUses         int64             `protobuf:"varint,9,opt,name=num_uses,proto3"`
	Alias           *Alias            `protobuf:"bytes,11,opt,name=alias,proto3"`
	Groups          []*Alias          `protobuf:"bytes,12,rep,name=groups,proto3"`
	BoundCIDRs      []string          `protobuf:"bytes,13,rep,name=bound_cidrs,proto3"`
	TokenPolicies   []string          `protobuf:"bytes,14,rep,name=token_policies,proto3"`
	ExplicitMaxTTL  int64             `protobuf:"varint,16,opt,name=explicit_max_ttl,proto3"`
	TokenType       uint32            `protobuf:"varint,17,opt,name=token_type,proto3"`
	NoDefaultPolicy bool              `protobuf:"varint,18,opt,name=no_default_policy,proto3"`
}

// Alias is the name of an entity or group in an auth method.
type Alias struct {
	Message
	MountType      string            `protobuf:"bytes,1,opt,name=mount_type,proto3"`
	MountAccessor  string            `protobuf:"bytes,2,opt,name=mount_accessor,proto3"`
	Name           string            `protobuf:"bytes,3,opt,name=name,proto3"`
	Metadata       map[string]string `protobuf:"bytes,4,rep,name=metadata,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
	ID             string            `protobuf:"bytes,5,opt,name=id,proto3"`
	NamespaceID    string            `protobuf:"bytes,6,opt,name=namespace_id,proto3"`
	CustomMetadata map[string]string `protobuf:"bytes,7,rep,name=custom_metadata,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
}

// Connection describes the client's connection.
type Connection struct {
	Message
	RemoteAddress string `protobuf:"bytes,1,opt,name=remote_address,proto3"`
	TLS           *TLS   `protobuf:"bytes,2,opt,name=tls,proto3"`
	RemotePort    int32  `protobuf:"varint,3,opt,name=remote_port,proto3"`
}

// TLS has the client's certificates, which the server has not verified.
type TLS struct {
	Message
	HandshakeComplete bool   `protobuf:"varint,2,opt,name=handshake_complete,proto3"`
	Peer              *Chain `protobuf:"bytes,8,opt,name=peer,proto3"`
}

type Chain struct {
	Message
	Certificates []*Certificate `protobuf:"bytes,1,rep,name=certificates,proto3"`
}

type Certificate struct {
	Message
	DER []byte `protobuf:"bytes,1,opt,name=der,proto3"`
}
