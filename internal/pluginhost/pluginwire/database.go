package pluginwire

import (
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// The methods of a database plugin. Type and Close take Empty; only Initialize and NewUser return something that is used.
const (
	DatabaseInitialize = "/dbplugin.v5.Database/Initialize"
	DatabaseNewUser    = "/dbplugin.v5.Database/NewUser"
	DatabaseUpdateUser = "/dbplugin.v5.Database/UpdateUser"
	DatabaseDeleteUser = "/dbplugin.v5.Database/DeleteUser"
	DatabaseType       = "/dbplugin.v5.Database/Type"
	DatabaseClose      = "/dbplugin.v5.Database/Close"
)

// DatabaseConfig is the request and the response of DatabaseInitialize. The response has no Verify.
type DatabaseConfig struct {
	Message
	Config *structpb.Struct `protobuf:"bytes,1,opt,name=config_data,proto3"`
	Verify bool             `protobuf:"varint,2,opt,name=verify_connection,proto3"`
}

// NewUser is the request of DatabaseNewUser. The response is a Text with the username.
type NewUser struct {
	Message
	Names      *UsernameConfig        `protobuf:"bytes,1,opt,name=username_config,proto3"`
	Password   string                 `protobuf:"bytes,2,opt,name=password,proto3"`
	Expiration *timestamppb.Timestamp `protobuf:"bytes,3,opt,name=expiration,proto3"`
	Creation   *Statements            `protobuf:"bytes,4,opt,name=statements,proto3"`
	Rollback   *Statements            `protobuf:"bytes,5,opt,name=rollback_statements,proto3"`
}

// UsernameConfig is what a plugin builds a username from.
type UsernameConfig struct {
	Message
	DisplayName string `protobuf:"bytes,1,opt,name=display_name,proto3"`
	RoleName    string `protobuf:"bytes,2,opt,name=role_name,proto3"`
}

// UpdateUser is the request of DatabaseUpdateUser.
type UpdateUser struct {
	Message
	Username   string            `protobuf:"bytes,1,opt,name=username,proto3"`
	Password   *ChangePassword   `protobuf:"bytes,2,opt,name=password,proto3"`
	Expiration *ChangeExpiration `protobuf:"bytes,3,opt,name=expiration,proto3"`
}

// ChangePassword sets a user's password.
type ChangePassword struct {
	Message
	Password   string      `protobuf:"bytes,1,opt,name=new_password,proto3"`
	Statements *Statements `protobuf:"bytes,2,opt,name=statements,proto3"`
}

// ChangeExpiration sets when a user expires.
type ChangeExpiration struct {
	Message
	Expiration *timestamppb.Timestamp `protobuf:"bytes,1,opt,name=new_expiration,proto3"`
	Statements *Statements            `protobuf:"bytes,2,opt,name=statements,proto3"`
}

// DeleteUser is the request of DatabaseDeleteUser.
type DeleteUser struct {
	Message
	Username   string      `protobuf:"bytes,1,opt,name=username,proto3"`
	Statements *Statements `protobuf:"bytes,2,opt,name=statements,proto3"`
}

// Statements are a role's statements, which only the plugin interprets.
type Statements struct {
	Message
	Commands []string `protobuf:"bytes,1,rep,name=Commands,proto3"`
}
