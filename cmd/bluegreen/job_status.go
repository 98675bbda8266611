package main

import (
	"github.com/bluegreen-go/bluegreen/control/view"
)

// JobStatus is a [view.Job] with the methods that print it.
type JobStatus view.Job
