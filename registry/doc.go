// Package registry is for adapters: it makes this process's own records in Nacos follow the traffic
// rules.
//
// [Decorate] wraps the nacos-sdk-go naming client that a framework registers with. Every
// registration has the enabled flag, weights and metadata that the rules require, including the
// first one: a process of a drained colour starts disabled. When the rules change, the process
// writes each record at most once, after a random delay, and only if the record changes.
//
// The function [Wanted] calculates the required state of a record. It is a pure function.
//
// Programs with dubbo-go do not use this package directly, because rpc.Install sets it up. The
// package depends on nacos-sdk-go, but on no RPC framework.
package registry

// Files: follow.go updates the instances after a change of the rules. retention.go keeps instances that Nacos has lost.
// route/call.go selects the instances for a call.
