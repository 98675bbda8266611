package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// reports matches the problems that processes report, and the errors for their reports.
var reports = []message.Format{}

// problemLists matches the problems of one process, which are joined by semicolons.
var problemLists = []message.Format{}

// carried matches the errors for the routing data of a request.
var carried = []message.Format{}
