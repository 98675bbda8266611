// Package recordname has the default names under which Nacos lists the gRPC and HTTP servers of a service.
// They are the names that Kratos uses.
package recordname

import "strings"

const (
	grpcSuffix = ".grpc"
	httpSuffix = ".http"
)

// GRPC returns the name of a service's gRPC server.
func GRPC(service string) string { return service + grpcSuffix }

// HTTP returns the second name of a service's HTTP server. The first one is the name of the service.
func HTTP(service string) string { return service + httpSuffix }

// Service returns the service that has a record by default. It reverses [GRPC] and [HTTP].
func Service(record string) string {
	if service, isGRPC := strings.CutSuffix(record, grpcSuffix); isGRPC {
		return service
	}
	return strings.TrimSuffix(record, httpSuffix)
}
