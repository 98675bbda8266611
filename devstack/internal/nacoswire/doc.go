// Package nacoswire implements the in-memory Nacos server of devstack. It supports the gRPC
// protocol of Nacos 2 and 3, and the part of the HTTP API that clients, the console and curl need.
//
// It behaves like a single Nacos node as far as clients can observe it:
//
//   - A connection has one publication for each service, which ends with the connection.
//   - Queries and pushes omit disabled instances.
//   - Console edits override the owner's values and are kept for a minute after the instance is
//     gone.
//   - Changes of a service are merged during the push delay. The reference time of its pushes is
//     strictly increasing.
//   - Configs support compare-and-set by MD5. Listeners are notified of a change, but do not
//     receive the content.
//
// Lock order: the lifecycle lock, the lock of a store, the lock of a connection. Nothing is sent
// while the lock of a store is held: a change only marks the connections, and the writer of each
// connection encodes and sends the newest state.
package nacoswire
