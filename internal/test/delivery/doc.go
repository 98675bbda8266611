// Package delivery is the table test that a process counts what its clients got. It sends each way to lose an answer
// through the real servers and clients of HTTP, grpc-go and dubbo-go. One process is both the entry and the service
// that the entry calls, because dubbo-go allows one SDK in a process.
package delivery
