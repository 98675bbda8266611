package registry

// Record describes how Nacos lists a server of package bggrpc or bghttp. An empty field takes its value
// from the environment variable BLUE_GREEN_REGISTRY_ followed by the name in its comment, and otherwise
// from its default.
type Record struct {
	// Namespace (NAMESPACE) is the ID of the namespace. The default is that of the rules.
	Namespace string
	// Group (GROUP) has the default DEFAULT_GROUP.
	Group string
	// Cluster (CLUSTER) has the default DEFAULT.
	Cluster string
	// Name (GRPC_NAME, HTTP_NAME) has the default SERVICE.grpc for gRPC. An HTTP server without a name is
	// listed as both SERVICE and SERVICE.http.
	Name string
	// Weight (WEIGHT) is from 0.01 to 10000, and applies until a release sets the weights. The default is
	// the weight of the other instances, and at least 1.
	Weight float64
	// Metadata (METADATA, such as "zone=a,team=shop") adds to the keys kind and version, which Kratos
	// reads, and may replace them. Keys that begin with "bg." are reserved.
	Metadata map[string]string
	// Address (ADDRESS) is the host, or host:port, that callers connect to. The default is the address
	// of the listener. If that is all interfaces, the host comes from POD_IP, from DUBBO_IP_TO_REGISTRY,
	// or from an interface that is up.
	Address string
}
