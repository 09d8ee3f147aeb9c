package pluginwire

// The messages of the services pb.Storage and pb.SystemView, which a plugin calls.

// Entry is a record in a mount's storage.
type Entry struct {
	Message
	Key   string `protobuf:"bytes,1,opt,name=key,proto3"`
	Value []byte `protobuf:"bytes,2,opt,name=value,proto3"`
}

// Stored is the argument of Put, and the result of Get.
type Stored struct {
	Message
	Entry *Entry `protobuf:"bytes,1,opt,name=entry,proto3"` // nil: there is none
	Err   string `protobuf:"bytes,2,opt,name=err,proto3"`
}

// Keys is the result of List.
type Keys struct {
	Message
	Keys []string `protobuf:"bytes,1,rep,name=keys,proto3"`
	Err  string   `protobuf:"bytes,2,opt,name=err,proto3"`
}

// EntityReply is the result of EntityInfo.
type EntityReply struct {
	Message
	Entity *Entity `protobuf:"bytes,1,opt,name=entity,proto3"` // nil: there is none
}

type Entity struct {
	Message
	ID          string            `protobuf:"bytes,1,opt,name=id,proto3"`
	Name        string            `protobuf:"bytes,2,opt,name=name,proto3"`
	Aliases     []*Alias          `protobuf:"bytes,3,rep,name=aliases,proto3"`
	Metadata    map[string]string `protobuf:"bytes,4,rep,name=metadata,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
	Disabled    bool              `protobuf:"varint,5,opt,name=disabled,proto3"`
	NamespaceID string            `protobuf:"bytes,6,opt,name=namespace_id,proto3"`
}

// Groups is the result of GroupsForEntity.
type Groups struct {
	Message
	Groups []*Group `protobuf:"bytes,1,rep,name=groups,proto3"`
}

type Group struct {
	Message
	ID          string            `protobuf:"bytes,1,opt,name=id,proto3"`
	Name        string            `protobuf:"bytes,2,opt,name=name,proto3"`
	Metadata    map[string]string `protobuf:"bytes,3,rep,name=metadata,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
	NamespaceID string            `protobuf:"bytes,4,opt,name=namespace_id,proto3"`
}

// Environment is the result of PluginEnv.
type Environment struct {
	Message
	ServerVersion *Text `protobuf:"bytes,1,opt,name=server_version,proto3"`
}

// Cluster is the result of ClusterInfo.
type Cluster struct {
	Message
	ID string `protobuf:"bytes,2,opt,name=id,proto3"`
}
