// Package benchmarks measures the cost of the SDK in a service. It compares complete unary triple
// calls of dubbo-go over the loopback interface, with and without the SDK. README.md explains the
// results. The package is in a separate module, so that the frameworks for comparison do not become
// dependencies of the library.
package benchmarks
