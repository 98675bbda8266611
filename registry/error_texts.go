package registry

import "github.com/bluegreen-go/bluegreen/internal/message"

var textInstancesUnlisted = message.Declare("nacos.instances", "failed to list instances of service %s: %w")
