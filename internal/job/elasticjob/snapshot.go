package elasticjob

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// snapshot is the state of one job in ZooKeeper at one check. The keys of Servers are addresses;
// those of Instances are IDs of the form "address@-@process".
type snapshot struct {
	Config     *jobConfig // nil if there is none
	BadConfig  string     // why the configuration cannot be read
	Servers    map[string]server
	Instances  map[string]instance
	Leader     string // the instance that assigns the items, or ""
	Resharding bool   // resharding was requested or is in progress
	Items      map[int]shardState
	Records    map[string]disableRecord // servers that this program has disabled
}

// server is the node of a server in a job.
type server struct {
	Status       string
	Version      int32 // of the status
	CreatedZxid  int64 // zxid that created the node
	ModifiedZxid int64 // zxid that wrote the status
}

// isDisabled reports whether ElasticJob treats the server as disabled. It treats every other text as
// enabled.
func (s server) isDisabled() bool { return s.Status == statusDisabled }

const (
	statusEnabled  = "ENABLED"
	statusDisabled = "DISABLED"
)

// instance is a process that is registered for the job.
type instance struct {
	IP          string // "" if unknown
	CreatedZxid int64
}

// shardState is one sharding item of the job.
type shardState struct {
	Owner   string // the instance to which the item is assigned
	Marks   []runMark
	Changes int32 // number of children created or deleted
}

// runMark is a node by which an instance declares that it runs an item, or is about to.
type runMark struct {
	Kind         string
	Instance     string // the instance; "" before ElasticJob 3.0.2
	Zxid         int64  // zxid that wrote the mark, which identifies it
	IsPersistent bool   // the mark remains after the end of the instance's session
}

// The kinds of marks, which are the names of their nodes.
const (
	markRunningNode     = "running"
	markFailoverNode    = "failover"    // taken over after a crash
	markFailoveringNode = "failovering" // the same, as a lasting mark
)

// disableRecord is this program's record that it has disabled a server.
type disableRecord struct {
	ServerZxid int64 // CreatedZxid of the server's node
	Zxid       int64 // zxid that disabled the server; equal to the server's ModifiedZxid until another program writes it
}

// jobConfig contains the relevant settings of a job. Missing settings are false, as in ElasticJob.
type jobConfig struct {
	MonitorExecution bool   `yaml:"monitorExecution"`
	Failover         bool   `yaml:"failover"`
	Disabled         bool   `yaml:"disabled"` // new servers start disabled
	StaticSharding   bool   `yaml:"staticSharding"`
	Strategy         string `yaml:"jobShardingStrategyType"`
}

func parseConfig(text string) (c *jobConfig, err error) {
	defer func() { // the YAML parser panics on some invalid input
		if p := recover(); p != nil {
			c, err = nil, fmt.Errorf("config: %v", p)
		}
	}()
	c = &jobConfig{}
	if err := yaml.Unmarshal([]byte(text), c); err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	return c, nil
}

// parseInstanceIP returns the address in the ID of an instance. ElasticJob supports only IPv4.
func parseInstanceIP(id string) (ip string, ok bool) {
	ip, _, found := strings.Cut(id, "@-@")
	if !found {
		return "", false
	}
	a, err := netip.ParseAddr(ip)
	return ip, err == nil && a.Is4()
}

// instanceIP returns the address of an instance. The instance need not exist any more.
func (s *snapshot) instanceIP(id string) (ip string, ok bool) {
	if i, there := s.Instances[id]; there && i.IP != "" {
		return i.IP, true
	}
	return parseInstanceIP(id)
}

// hasInstance reports whether an instance at the address is registered.
func (s *snapshot) hasInstance(ip string) bool { return s.hasNewerInstance(ip, 0) }

// hasNewerInstance reports whether an instance at the address has registered after the given zxid.
func (s *snapshot) hasNewerInstance(ip string, after int64) bool {
	for _, i := range s.Instances {
		if i.IP == ip && i.CreatedZxid > after {
			return true
		}
	}
	return false
}

func sortedKeys[K interface{ ~int | ~string }, V any](m map[K]V) []K {
	return slices.Sorted(maps.Keys(m))
}
