// Package script defines what a journey tells its processes, and what they write down for it.
package script

import "time"

// Environment variables of a journey's processes.
const (
	EnvRole       = "JOURNEY_ROLE"       // the Role, as JSON
	EnvSupervisor = "JOURNEY_SUPERVISOR" // the URL that the program systemctl calls
)

// Adapter is the way in which a service gets its work.
type Adapter string

// The adapters.
const (
	Entry    Adapter = "entry" // HTTP from outside
	Front    Adapter = "front" // the same inside the channel, behind nginx
	Plain    Adapter = "plain" // an entry without the SDK, which calls a [Dubbo] service
	HTTP     Adapter = "http"
	GRPC     Adapter = "grpc"
	Dubbo    Adapter = "dubbo"
	Consumer Adapter = "consumer"
	Job      Adapter = "job"
)

// Fault is a way in which code goes bad.
type Fault string

// The faults.
const (
	Fails             Fault = "fails"                // returns an error
	FailsHalf         Fault = "fails half"           // returns an error for every other request
	Hangs             Fault = "hangs"                // never returns, and ignores its context
	LosesQueue        Fault = "loses a queue"        // gets no messages from the first queue of its topic
	Crashes           Fault = "crashes"              // starts, and exits at its first work
	NeverStarts       Fault = "never starts"         // exits before it calls the SDK
	Rejects           Fault = "rejects"              // answers HTTP requests with 401
	Declines          Fault = "declines"             // answers as usual, and reports a bad business outcome
	SkipsCall         Fault = "skips a call"         // answers without calling the next service
	Garbles           Fault = "garbles"              // gives the next service [GarbledWork], and answers without its result
	BreaksRareRoute   Fault = "breaks a rare route"  // fails the route of every 50th request
	Slow              Fault = "slow"                 // takes 100 ms longer
	HasCapacity       Fault = "has a capacity"       // fails above [Capacity]
	Caches            Fault = "caches"               // takes 40 ms longer, unless the process has seen the item in the last 10 s
	WarmsUp           Fault = "warms up"             // takes 40 ms longer for 90 s
	FailsOneUser      Fault = "fails one user"       // fails the requests of [BusyUser]
	FailsInFilter     Fault = "fails in a filter"    // a filter of dubbo-go fails every other call
	RefusesInFilter   Fault = "refuses in a filter"  // the same with an empty reply, like dubbo-go's limiters
	SellsOut          Fault = "sells out"            // answers 40 % of the requests with a business exception
	SellsOutAndPanics Fault = "sells out and panics" // also panics in another 10 %
	AddsFailingGroup  Fault = "adds a failing group" // starts with one more consumer group, which fails every message
)

// GarbledWork is the highest number of work that fails in each service.
const GarbledWork = -1000

// Capacity is the number of requests a second for [HasCapacity]: 70 % of those that clients usually send.
const Capacity = 14

// IsFatal reports whether the fault ends the process.
func (f Fault) IsFatal() bool { return f == Crashes || f == NeverStarts }

// Service is one service of a chain.
type Service struct {
	Name    string
	Adapter Adapter
	Reader  Reader // "": it has no configuration
	// Program replaces the program service. It listens at the address in the variable LISTEN, and
	// adds the variable NAME to its answers.
	Program string
	// OldProgram replaces the program service in the version v1.
	OldProgram string
	// IsJava means that Program is a Java service without the SDK. The journey runs a guard for it.
	IsJava bool
	// Hosts names the hosts, each of which has one process of each colour; nil: this machine.
	Hosts     []string
	Binlog    Binlog
	Change    Change
	Oversight Oversight
	Mistake   Mistake
	// ExportsLater means that the service continues [ExportWork] after its answer.
	ExportsLater bool
	Intends      string // the value of BLUE_GREEN_INTENDED
	// GetsEvery, if it is above 0, means that only requests whose number is a multiple of it reach the service.
	GetsEvery int64
	// BeginsInEtcd means that the journey begins at [OnlyEtcd], without a channel.
	BeginsInEtcd bool
	// IsUnmigrated means that no operator has migrated the group of a [Consumer].
	IsUnmigrated bool
	// HasPlainProducer means that the messages of a [Consumer] come from a producer without the SDK.
	HasPlainProducer bool
	IsOrdered        bool
	// Wire is the way in which a [Dubbo] service is called; "": unary calls with hessian2 over triple.
	Wire Wire
	// HasPlainCaller means that the gateway of a first [Dubbo] service has no SDK.
	HasPlainCaller bool
	// Registration is the way in which a [Dubbo] service registers, and its callers find it; "": [ByApplication].
	Registration Registration
	// ServesJava means that a [Dubbo] service also offers [JavaInterface].
	ServesJava bool
	// ProxyTimeout is the proxy_read_timeout of the nginx before a [Front]; "": the default of nginx.
	ProxyTimeout string
	// RecordsRequests means that each process writes the event [StartedOn] with its address.
	RecordsRequests bool
}

// Registration is a mode of registration of dubbo-go.
type Registration string

// The modes of registration.
const (
	ByInterface   Registration = "interface"
	ByApplication Registration = "application" // dubbo-go's default
)

// The method for callers in Java. It takes a protobuf StringValue. Its answer has the colour of the
// process, a blank, and the path of the request.
const (
	JavaInterface = "bluegreen.journey.Orders"
	JavaMethod    = "Order"
)

// A service with ExportsLater answers the request with the number ExportWork at once. When HoldFile is gone, it calls
// the next service, and records the start of ExportedWork.
const (
	ExportWork   = -1
	ExportedWork = -2
)

// The entry holds the request with the number HeldWork while HoldFile exists. The request has its
// colour by then.
const (
	HeldWork = 0
	HoldFile = "hold"
)

// Wire is a protocol of dubbo-go, or a kind of its calls.
type Wire string

// The other wires.
const (
	DubboProtocol Wire = "dubbo"
	ServerStream  Wire = "server stream" // with protobuf over triple
	Protobuf      Wire = "protobuf"      // unary calls over triple, with the interfaces of examples/java
)

// Binlog is the way in which a [Consumer] reads a second topic, whose producer has no SDK.
type Binlog string

// The ways to read the second topic.
const (
	InSameGroup Binlog = "same group"
	Poisoned    Binlog = "poisoned" // in an ordered group, which fails one message for ever
)

// Role is the configuration of a process.
type Role struct {
	Service
	Next        Service  // the service to call; zero at the end of a chain
	NextAddress string   // of one process of Next
	Topic       string   // also the consumer group
	Ledger      string   // the file for entries
	FaultFiles  []string // while one of these files exists, the process has the Fault in it
}

// The schedule of a Job.
const (
	JobInterval = 2 * time.Second
	JobShards   = 4
)

// Event is the kind of a [Line].
type Event string

// The events.
const (
	Sent    Event = "sent"    // the broker has confirmed a message
	Handled Event = "handled" // a handler has finished a message
	Ran     Event = "ran"     // a shard of a job has finished
	Held    Event = "held"    // the entry has begun to hold a request
	Spoiled Event = "spoiled" // work has met the fault
)

// Line is an entry of the ledger.
type Line struct {
	Event Event
	// Work is the number of a request. For a run, it is the result of [RunID].
	Work    int64
	Version string
	At      time.Time
	// IsUncolored marks a sent message that any version may handle.
	IsUncolored bool `json:",omitempty"`
	// Queue and Offset are set for a message that an ordered consumer has handled.
	Queue  string `json:",omitempty"`
	Offset int64  `json:",omitempty"`
}

// RunID numbers the shards of all runs without gaps, far above the numbers of requests.
func RunID(trigger time.Time, shard int) int64 {
	return trigger.UnixNano()/int64(JobInterval)*JobShards + int64(shard)
}
