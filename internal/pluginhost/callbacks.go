package pluginhost

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
)

// maxCallbacks bounds one instance's concurrent callbacks. Further ones wait.
const maxCallbacks = 256

// Callback serves one gRPC method.
type Callback func(stream grpc.ServerStream) error

// Handle adapts a function to a Callback.
func Handle[In, Out any](handle func(ctx context.Context, in *In) (*Out, error)) Callback {
	return func(stream grpc.ServerStream) error {
		in := new(In)
		if err := stream.RecvMsg(in); err != nil {
			return err
		}
		out, err := handle(stream.Context(), in)
		if err != nil {
			return err
		}
		return stream.SendMsg(out)
	}
}

// Serve serves callbacks by their full method names, until the instance is stopped. The plugin connects with the
// returned broker ID. Only Spec.Setup may call it.
func (a *Attachment) Serve(callbacks map[string]Callback) (uint32, error) {
	process := a.worker.process
	id := process.broker.NextId()
	listener, err := process.broker.Accept(id)
	if err != nil {
		return 0, fmt.Errorf("listen for the plugin's callbacks: %w", err)
	}

	dispatch := func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		if callback := callbacks[method]; callback != nil {
			return callback(stream)
		}
		return status.Errorf(codes.Unimplemented, "this server does not offer %s to plugins", method)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(process.config.TLSConfig)),
		grpc.MaxRecvMsgSize(maxMessage), grpc.MaxConcurrentStreams(maxCallbacks), grpc.WaitForHandlers(true),
		grpc.UnknownServiceHandler(dispatch)) // no service is registered, so it gets every call

	a.servers = append(a.servers, server)
	go server.Serve(listener)
	return id, nil
}
