package script

// Worker is the adapter of a service that wraps a queue with package worker.
const Worker Adapter = "worker"

// StartedOn returns the event with which a process begins a piece of work. A [Worker] names its colour
// as the place; see also [Service.RecordsRequests].
func StartedOn(place string) Event { return Event("started on " + place) }
