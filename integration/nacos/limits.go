package nacos

import (
	"fmt"
	"os"
	"path/filepath"
)

// RateLimits are the requests of each type that the server accepts in a second, from all clients together.
type RateLimits struct {
	Changes int // registrations, subscriptions and writes of documents
	Reads   int
}

// byControlPoint returns the limits under the names that Nacos has for the requests on its gRPC port.
func (l RateLimits) byControlPoint() map[string]int {
	return map[string]int{
		"ConfigListen":                            l.Changes,
		"ConfigPublish":                           l.Changes,
		"ConfigRemove":                            l.Changes,
		"RemoteNamingInstanceBatchRegister":       l.Changes,
		"RemoteNamingInstanceRegisterDeregister":  l.Changes,
		"RemoteNamingServiceSubscribeUnSubscribe": l.Changes,
		"ConfigQuery":                             l.Reads,
		"RemoteNamingServiceListQuery":            l.Reads,
		"RemoteNamingServiceQuery":                l.Reads,
	}
}

// writeRateLimits writes the rules for [Options.RateLimits]. Nacos reads them only at its start.
func (s *Server) writeRateLimits() error {
	dir := filepath.Join(s.homeDir, "data", "tps")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for point, limit := range s.opts.RateLimits.byControlPoint() {
		rule := fmt.Appendf(nil, `{"pointName":%q,"pointRule":{"maxCount":%d,"monitorType":"intercept"}}`, point, limit)
		if err := os.WriteFile(filepath.Join(dir, point), rule, 0o600); err != nil {
			return err
		}
	}
	return nil
}
