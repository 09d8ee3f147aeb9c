// Package pluginwire has the messages of the plugin protocol (docs/format/plugins.md).
//
// They are structs with protobuf tags, and have only the fields that the server uses. The generated code of the SDK
// would link a container runtime's client into the server.
package pluginwire

// Message makes a struct with protobuf tags a message for gRPC.
type Message struct{}

// Reset does nothing: messages are decoded into new values.
func (*Message) Reset() {}

// String shows no field, because messages hold secrets.
func (*Message) String() string { return "a plugin's message" }

func (*Message) ProtoMessage() {}

// Empty is a message without fields.
type Empty struct{ Message }

// Text is a message whose first field is a string.
type Text struct {
	Message
	Value string `protobuf:"bytes,1,opt,name=value,proto3"`
}

// Number is a message whose first field is an integer or a boolean.
type Number struct {
	Message
	Value int64 `protobuf:"varint,1,opt,name=value,proto3"`
}
