// Package mixed releases services that speak different protocols. One request goes from a gateway
// by HTTP to web, by gRPC to order, by dubbo-go to stock, and from there as a message to a handler of
// stock. Each service is a process that adopts the SDK in the short way. The package contains only
// tests.
package mixed
