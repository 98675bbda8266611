// Package store is for tools: it creates channels, and reads their state.
// [github.com/bluegreen-go/bluegreen/control] shows how.
package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Store reads and changes the channels in a [Backend].
//
//   - Create(ctx, channel, services) creates a channel, and returns its [Doc].
//   - Status(ctx, channel) returns its [Status].
type Store = store.Store

// New returns a store over a backend.
func New(backend Backend, opts ...Option) *Store { return store.New(backend, opts...) }

// Backend stores the documents, and has the reports of the processes. Its methods are Load, Publish and Agents.
// [github.com/bluegreen-go/bluegreen/sdk/nacos.Open] returns one.
type Backend = store.Backend

// Memory is a [Backend] for tests. Its method Reporter returns the reporter for one simulated process.
type Memory = store.Memory

// NewMemory returns an empty [Memory].
func NewMemory() *Memory { return store.NewMemory() }

// Option configures a [Store].
type Option = store.Option

// WithRegistry makes a drain wait for instances without the SDK too. list returns the enabled instances by service.
func WithRegistry(list func(ctx context.Context, services []string) (map[string][]Instance, error)) Option {
	return store.WithRegistry(list)
}

// Instance is an instance of a service in the registry, as callers see it.
type Instance = store.Instance

// WithDubboRules lets the store write the routing rules for Java. connect calls use with the rules of a namespace;
// "" stands for that of the registry.
func WithDubboRules(connect func(namespace string, use func(DubboRules) error) error) Option {
	return store.WithDubboRules(connect)
}

// DubboRules stores the routing rules of Java Dubbo. Its methods are Load, Publish and Remove.
type DubboRules = store.DubboRules

// Doc is the present document of a channel.
type Doc = store.Doc

// Status has the rules of a channel in its field Channel, and the reports in Processes.
type Status = store.Status

// Process is the report of one process.
type Process = store.Process
