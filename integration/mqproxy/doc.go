// Package mqproxy tests consumers and producers of RocketMQ's gRPC protocol with a real proxy.
package mqproxy
