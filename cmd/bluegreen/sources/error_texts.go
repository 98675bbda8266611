package sources

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textInNamespace         = message.Declare("nacos.place", "namespace %s, group %s: %w")
	textRegistryUnreachable = message.Declare("nacos.registry", "failed to connect to the registry: %w")
	textServicesUnlisted    = message.Declare("nacos.registry-services", "failed to list the services in the registry: %w")
	textInstancesUnlisted   = message.Declare("nacos.registry-instances", "failed to list the instances of service %s in the registry: %w")
)
