package dubbotest

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/filter/generic"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	dubbolog "dubbo.apache.org/dubbo-go/v3/logger"
	"dubbo.apache.org/dubbo-go/v3/metadata"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"
	gxtime "github.com/dubbogo/gost/time"

	"github.com/bluegreen-go/bluegreen/internal/test/endings"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// EnvNode contains the configuration of the node. If it is set, the test binary runs as a node.
const EnvNode = "BLUEGREEN_TEST_NODE"

// ShutdownCallbackLine is logged by a shutdown callback that a node adds after it has started dubbo-go.
const ShutdownCallbackLine = "node: the shutdown callback runs"

// Modes of registration.
const (
	Interface   = "interface"
	Application = "application"
	All         = "all"
)

// Config configures a node.
type Config struct {
	App              string
	Color            string
	Lane             string
	Version          string
	Registry         string   // host:port
	RulesGroup       string   // group of the rules; "" for the default
	Mode             string   // mode of registration; "" for Interface
	Port             int      // port of the triple protocol; needed with Provide
	Provide          []string // interfaces to provide
	Consume          []string // interfaces to subscribe to at the start
	WithoutSDK       bool     // without the SDK
	StartTimeoutMs   int      // start timeout of the SDK; 0 for the default
	PollMs           int      // poll interval of the rules; 0 for the default
	Dir              string   // for caches and logs
	ReconcileSeconds int      // reconcile interval in seconds; 0 for the default
	Cluster          string   // cluster strategy of calls; "" for failover
	Balancer         string   // load balancer of calls; "" for random
	Retries          int      // retries of calls
	DefaultCalls     string   // plan of the calls for a request without one, see [Echo]
	FailEvery        int      // each call with a multiple of this number fails; 0: none
	TimeoutMs        int      // timeout of calls; 0 means 20 s, which is enough on a busy machine

	// StreamPause is the pause between two calls of a stream; it is at least 10 ms.
	StreamPause time.Duration

	LogLevel        string    // log level of dubbo-go; "" for error
	SkipStopNotice  bool      // stop without the 3 s in which callers can notice the stop
	Service         string    // value of BLUE_GREEN_SERVICE
	InstallAddr     string    // registry address that Install gets; "" for Registry
	HTTPPort        int       // port of an HTTP entry; 0 for none
	TrustHTTP       bool      // the HTTP entry accepts the decisions in its requests
	YAML            *YAML     // start dubbo-go from a configuration file; nil for the instance API
	RulesAddr       string    // host:port of the Nacos with the rules; "" for Registry
	ExtraRegistries []string  // further registries, host:port
	DubboPort       int       // port of the dubbo protocol; needed to provide d. interfaces
	Params          []string  // parameters of its references: key=value
	Adaptive        bool      // provide with dubbo-go's adaptive service
	FullWeight      int       // weight of the larger share; 0 for the default
	OTLPAddr        string    // host:port that receives spans by OTLP over HTTP; "" for no spans
	Overrides       Overrides // unusual settings
	UseInstall      bool      // use a client of its own and rpc.Install instead of bluegreen.Start; their own settings imply it
	Env             []string  // further environment variables, key=value
}

// command and answer are sent as one line of JSON each.
type command struct {
	ID           int            `json:"id"`
	Op           string         `json:"op"` // call, state, naming, load, usage, follow and others, see node.do
	Iface        string         `json:"iface,omitempty"`
	Arg          string         `json:"arg,omitempty"`
	Ending       endings.Ending `json:"ending,omitempty"`
	Count        int            `json:"n,omitempty"`
	Parallel     int            `json:"parallel,omitempty"`
	IsOneRequest bool           `json:"root,omitempty"` // all calls belong to one request
}

type answer struct {
	ID          int               `json:"id"`
	Error       string            `json:"error,omitempty"`
	Replies     map[string]int    `json:"replies,omitempty"`
	Errors      map[string]int    `json:"errors,omitempty"`
	State       *sdk.Report       `json:"state,omitempty"`
	Naming      *registry.Status  `json:"naming,omitempty"`
	Load        *Load             `json:"load,omitempty"`
	Usage       *Usage            `json:"usage,omitempty"`
	Resources   *Resources        `json:"held,omitempty"`
	CallsAtGate int               `json:"atGate,omitempty"`
	Elapsed     time.Duration     `json:"ago,omitempty"`
	Counts      *tracing.Snapshot `json:"counts,omitempty"`
}

// Main runs the node and exits if this process was started as one. Otherwise it returns
// immediately.
func Main() {
	raw := os.Getenv(EnvNode)
	if raw == "" {
		return
	}
	var cfg Config
	if err := json.Unmarshal([]byte(raw), &cfg); err != nil {
		fmt.Fprintln(os.Stderr, "node:", err)
		os.Exit(2)
	}
	if err := run(cfg); err != nil {
		fmt.Fprintln(os.Stderr, "node:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// node is the state of a node in its own process.
type node struct {
	cfg       Config
	sdk       *sdk.Client
	tracer    *tracing.Tracer
	installed *rpc.Installed
	instance  *dubbo.Instance

	mu           sync.Mutex
	isStopping   atomic.Bool
	stubs        map[string]*client.Connection
	stdoutMu     sync.Mutex
	stepState    stepState
	stream       *callStream
	genericStubs map[string]*generic.GenericService
	asyncStubs   map[string]*asyncStub
	bidiStreams  []bidiStream
	servedCount  atomic.Int64 // calls, for Config.FailEvery
}

// usesDubbo reports whether the node provides or calls interfaces of the dubbo protocol. With a
// configuration file, dubbo-go provides its metadata over this protocol.
func (c *Config) usesDubbo() bool {
	return c.YAML != nil || slices.ContainsFunc(slices.Concat(c.Provide, c.Consume), func(iface string) bool { return strings.HasPrefix(iface, dubboProtocolPrefix) })
}

func run(cfg Config) error {
	if !cfg.usesDubbo() {
		gxtime.GetDefaultTimerWheel().Stop() // used by the dubbo protocol; it wakes an idle process 100 times a second
	}
	n := &node{cfg: cfg, stubs: map[string]*client.Connection{}, stepState: stepState{gate: make(chan struct{})},
		genericStubs: map[string]*generic.GenericService{}, asyncStubs: map[string]*asyncStub{}}
	if err := n.start(); err != nil {
		return err
	}
	extension.AddCustomShutdownCallback(func() { fmt.Fprintln(os.Stderr, ShutdownCallbackLine) })
	n.printAnswer(answer{}) // signals that the node is ready
	commands := make(chan command)
	go readCommands(commands)
	signals := make(chan os.Signal, 1)
	stopped, failed := make(chan error, 1), context.Background()
	if cfg.WithoutSDK { // dubbo-go handles the signal, and leaves the exit to the program
		go func() { <-graceful_shutdown.Done(); stopped <- nil }()
	} else {
		signal.Notify(signals, syscall.SIGTERM)
		failed = n.sdk.Process().Failure()
	}
	for {
		select {
		case <-failed.Done():
			return errors.Join(context.Cause(failed), n.stop())
		case <-signals: // the node executes commands during this stop
			go func() { stopped <- n.stop() }()
		case err := <-stopped:
			return err
		case c, ok := <-commands:
			if !ok {
				return n.stop()
			}
			go func() { n.printAnswer(n.execute(c)) }()
		}
	}
}

// readCommands parses the commands on standard input until it is closed.
func readCommands(commands chan<- command) {
	defer close(commands)
	in := bufio.NewScanner(os.Stdin)
	in.Buffer(nil, 1<<20)
	for in.Scan() {
		var c command
		if json.Unmarshal(in.Bytes(), &c) == nil {
			commands <- c
		}
	}
}

func (n *node) printAnswer(a answer) {
	n.stdoutMu.Lock()
	defer n.stdoutMu.Unlock()
	_ = json.NewEncoder(os.Stdout).Encode(a)
}

func (n *node) start() (err error) {
	n.registerFilters()
	if !n.cfg.WithoutSDK {
		if err := n.startSDK(); err != nil {
			return err
		}
	}
	if n.cfg.YAML != nil {
		return n.startFromFile()
	}
	if n.instance, err = n.newInstance(); err != nil {
		return err
	}
	for _, iface := range n.cfg.Consume {
		if _, err := n.stub(iface); err != nil {
			return err
		}
	}
	if n.cfg.HTTPPort != 0 {
		if err := n.serveHTTP(); err != nil {
			return err
		}
	}
	if len(n.cfg.Provide) == 0 {
		return nil
	}
	return n.serve()
}

func (n *node) timeout() time.Duration {
	return time.Duration(cmp.Or(n.cfg.TimeoutMs, 20000)) * time.Millisecond
}

// newClient returns a new client for each reference, because the references of a client share their
// configuration in dubbo-go, including the protocol.
func (n *node) newClient() (*client.Client, error) {
	return n.instance.NewClient(client.WithClientNoCheck(), client.WithClientRetries(n.cfg.Retries), client.WithClientRequestTimeout(n.timeout()))
}

func (n *node) newInstance() (*dubbo.Instance, error) {
	opts := []dubbo.InstanceOption{
		dubbo.WithName(n.cfg.App),
		dubbo.WithRemoteMetadata(),
		dubbo.WithRegistry(n.registryOptions(n.cfg.Registry)...),
		dubbo.WithMetadataReport(metadata.WithNacos(), metadata.WithAddress(cmp.Or(n.cfg.Overrides.MetadataAddr, n.cfg.Registry)),
			metadata.WithUsername(login.User), metadata.WithPassword(login.Password)),
		dubbo.WithLogger(dubbolog.WithZap(), dubbolog.WithLevel(cmp.Or(n.cfg.LogLevel, "error"))),
	}
	opts = slices.Concat(opts, n.tracingOptions(), n.cfg.Overrides.instanceOptions(), n.shutdownOptions())
	for i, address := range n.cfg.ExtraRegistries {
		opts = append(opts, dubbo.WithRegistry(append(n.registryOptions(address), dubboregistry.WithID("more"+strconv.Itoa(i)))...))
	}
	if n.cfg.Port != 0 {
		opts = append(opts, dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp("127.0.0.1"), protocol.WithPort(n.cfg.Port)))
	}
	if n.cfg.DubboPort != 0 {
		opts = append(opts, dubbo.WithProtocol(protocol.WithDubbo(), protocol.WithIp("127.0.0.1"), protocol.WithPort(n.cfg.DubboPort)))
	}
	return dubbo.NewInstance(opts...)
}

func (n *node) registryOptions(address string) []dubboregistry.Option {
	reg := []dubboregistry.Option{
		dubboregistry.WithNacos(), dubboregistry.WithAddress(address), dubboregistry.WithUsername(login.User), dubboregistry.WithPassword(login.Password),
		dubboregistry.WithoutUseAsConfigCenter(), dubboregistry.WithoutUseAsMetaReport(),
	}
	reg = append(reg, n.cfg.Overrides.registryOptions(address)...)
	switch n.cfg.Mode {
	case Application:
		return append(reg, dubboregistry.WithRegisterService())
	case All:
		return append(reg, dubboregistry.WithRegisterServiceAndInterface())
	default:
		return append(reg, dubboregistry.WithRegisterInterface())
	}
}

func (n *node) serve() error {
	var opts []server.ServerOption
	if n.cfg.Adaptive {
		opts = append(opts, server.WithServerAdaptiveService())
	}
	srv, err := n.instance.NewServer(opts...)
	if err != nil {
		return err
	}
	for _, iface := range n.cfg.Provide {
		if err := n.provide(srv, iface); err != nil {
			return err
		}
	}
	failed := make(chan error, 1)
	go func() {
		err := srv.Serve()
		failed <- err
		if err != nil && !n.isStopping.Load() { // a server that is stopped during its registration always returns an error
			fmt.Fprintln(os.Stderr, "node: serve:", err)
			os.Exit(1)
		}
	}()
	return waitListening(cmp.Or(n.cfg.Port, n.cfg.DubboPort), failed)
}

// provide registers an interface with the protocol of its prefix.
func (n *node) provide(srv *server.Server, iface string) error {
	opts := append(n.cfg.Overrides.serviceOptions(), server.WithInterface(iface), server.WithProtocolIDs([]string{constant.TriProtocol}))
	switch {
	case strings.HasPrefix(iface, dubboProtocolPrefix):
		return srv.Register(&HessianEcho{&Echo{n, iface}}, nil, append(opts, server.WithProtocolIDs([]string{constant.DubboProtocol}))...)
	case strings.HasPrefix(iface, tripleHessianPrefix):
		return srv.RegisterService(&HessianEcho{&Echo{n, iface}}, append(opts, server.WithSerialization(constant.Hessian2Serialization))...)
	}
	return srv.Register(&Echo{n, iface}, serviceInfo(iface), opts...)
}

func (n *node) stop() error {
	n.isStopping.Store(true)
	if n.sdk == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), n.stopLimit())
	defer cancel()
	return n.sdk.Shutdown(ctx)
}
