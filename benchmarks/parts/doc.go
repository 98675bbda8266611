// Package parts measures individual steps of a request: the selection of an instance, the transport
// of decisions, and changes of rules and lists. Other frameworks are linked only with the build tag
// rivals, so that the other tests do not need them. The package is in a separate module, because
// these frameworks would raise the versions of dubbo-go's dependencies for all benchmarks.
package parts
