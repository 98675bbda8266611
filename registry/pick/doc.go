// Package pick is for services: it provides discovery for calls that do not go through dubbo-go. It
// watches a service in Nacos, and picks an instance of the decided colour for each call.
//
// Most services use bghttp.Transport or bggrpc.NewClient instead. This package is for another Nacos or protocol.
//
// HTTP callers use [Service.Transport], with the name of the service as the host in the URL. Other
// callers, such as gRPC callers with one connection per instance, use [Service.Begin] and
// [Call.Pick], and send the result of [tracing.Trail.Text] under the key [tracing.Key].
//
// Callers with dubbo-go do not need this package: package rpc does the same for them.
package pick
