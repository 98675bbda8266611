package libraryclient

import "github.com/bluegreen-go/bluegreen/internal/message"

var textRegistryUnreachable = message.Declare("nacos.registry", "failed to connect to the registry: %w")
