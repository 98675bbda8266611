// Package converge measures the time from the publish of a rule until all processes follow it.
// Readers are processes that link only the SDK and its Nacos source. Callers are dubbo-go
// processes; they have converged when all their calls reach the new colour. The measurement works
// with any server that implements the protocol of Nacos.
//
// Each reader is a separate process (command reader), because nacos-sdk-go limits how often a
// process reads a document. Fifty clients in one process would wait for each other.
package converge
