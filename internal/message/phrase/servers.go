package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// nacos matches the errors of the clients of Nacos.
var nacos = []message.Format{}

// queries matches the errors of requests to Prometheus and other HTTP servers.
var queries = []message.Format{}
