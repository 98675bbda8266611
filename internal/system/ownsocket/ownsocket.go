// Package ownsocket asks the operating system whether this process has opened a port. A connection to the port would
// only show that some process has.
package ownsocket

// IsListening reports whether this process has a listening TCP socket with the port. isKnown is false if the
// system does not list the open files of a process. The call takes time in proportion to their number.
func IsListening(port int) (isListening, isKnown bool) { return isListeningOn(port) }
