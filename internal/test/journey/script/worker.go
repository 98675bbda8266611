package script

// Worker is the adapter of a service that wraps a queue with package worker.
const Worker Adapter = "worker"

// StartedOn returns the event with which a [Worker] of a colour begins a message.
func StartedOn(color string) Event { return Event("started on " + color) }
