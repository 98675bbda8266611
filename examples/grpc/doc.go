// Package grpc shows a gRPC server and its caller with package bggrpc; see the example. The exported
// names of this package are deprecated.
package grpc
