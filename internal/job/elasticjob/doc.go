// Package elasticjob makes the jobs of existing ElasticJob Lite clusters follow
// the rules of a release. It works from outside: the Java programs need no change.
//
// This package is frozen: it stays compatible and gets fixes, but no new features.
// It is an extra: no release needs it.
//
// A [Drainer] runs in a separate program. While a colour is below stage full, the Drainer marks the
// colour's servers as disabled in ZooKeeper and waits for active runs. Afterwards it enables the
// servers again. [Drainer.Follow] adds the Java jobs to the agent report of the colour, so that the
// colour's certificate covers them.
//
// The configuration maps the address of each server to a colour. A job is [Drained] only if
// ZooKeeper proves that nothing runs. Otherwise it is [Stuck] or [Unknown], and [JobStatus] names
// the item, the server and the reason.
//
// The Drainer records each server that it has disabled in a separate node, outside the namespace of
// ElasticJob. Java programs do not read this node, and a server that an operator has disabled stays
// disabled. The package supports ElasticJob 3.0.2 and later with ZooKeeper. A job of ten items
// causes about 40 small reads per second while a colour is draining, a fifth of that when it is
// drained, and none otherwise.
package elasticjob
