package serve

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/callgraph"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/crossings/receiver"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// devFlags configures the servers that dev runs.
type devFlags struct {
	nacosAddress      string // address
	nameServerAddress string // address of the name server; empty: none
	rocketmqStateFile string // file
	panel             panelFlags
}

func newDevCommand(g *session.Globals) *cobra.Command {
	servers := devFlags{panel: panelFlags{isOpen: true}}
	cmd := &cobra.Command{
		Use: "dev", Short: "Run Nacos and the panel in this process, for development",
		Long: `This command runs the built-in Nacos, the built-in RocketMQ and the panel on loopback. All data
is in memory, and there is no access control. Use it for development and tests. It runs until it
is interrupted.

The panel draws the calls between services from the traces that it receives at /v1/traces (OTLP
over HTTP).

With --messages, the topics, groups, messages and offsets of RocketMQ are saved to a file at the
end and loaded at the next start.`,
		Example: "bluegreen dev\nbluegreen dev --rocketmq 127.0.0.1:9876 --messages mq.state",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if servers.rocketmqStateFile != "" && servers.nameServerAddress == "" {
				return exit.AsUsageError(errors.New("--messages needs --rocketmq"))
			}
			return runDevServers(cmd.Context(), g.NewClient(), servers)
		},
	}
	f := cmd.Flags()
	f.StringVar(&servers.nacosAddress, "addr", "127.0.0.1:8848", "loopback address of the Nacos HTTP port; the gRPC port is 1000 higher; empty: use free ports")
	f.StringVar(&servers.nameServerAddress, "rocketmq", "127.0.0.1:0", "loopback address of the RocketMQ name server, such as 127.0.0.1:9876; port 0: use a free port; empty: no RocketMQ")
	f.StringVar(&servers.rocketmqStateFile, "messages", "", "file that keeps the data of RocketMQ between two runs")
	f.StringVar(&servers.panel.listenAddress, "panel", defaultPanelAddress, "address of the panel; empty: no panel")
	addRunFlag(f, &servers.panel.shouldRunReleases)
	return usage.ShowGlobalFlags(cmd, "by", "registry-group")
}

// runDevServers runs the servers until ctx ends.
func runDevServers(ctx context.Context, client *session.Client, servers devFlags) (err error) {
	srv, err := devstack.Start(devstack.WithAddr(servers.nacosAddress))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, srv.Close()) }()
	addrs := map[string]string{"http": srv.Addr(), "grpc": srv.GRPCAddr()}
	if servers.nameServerAddress != "" {
		mq, failed := rocketmq.Start(rocketmq.WithAddrs(servers.nameServerAddress, ""), rocketmq.WithStateFile(servers.rocketmqStateFile))
		if failed != nil { // not err: the deferred functions add their errors to it
			return failed
		}
		defer func() { err = errors.Join(err, mq.Close()) }()
		addrs["rocketmq"] = mq.NameServerAddr()
	}
	if servers.panel.listenAddress != "" {
		servers.panel.brokers.NameServers = addrs["rocketmq"]
		end, failed := startDevPanel(ctx, client, servers.panel, addrs)
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, end()) }()
	}
	if client.Out.IsStructured() {
		if err := client.Out.Encode(addrs); err != nil {
			return err
		}
	} else {
		printAddresses(client.Out, addrs, servers.rocketmqStateFile)
	}
	<-ctx.Done()
	return nil
}

// startDevPanel serves the panel of the servers and adds its address to addrs. The returned function
// stops it.
func startDevPanel(ctx context.Context, client *session.Client, f panelFlags, addrs map[string]string) (end func() error, err error) {
	target := connect.Target{Nacos: nacos.Config{Address: addrs["http"]}, RegistryGroup: client.Nacos.RegistryGroup()}
	c, err := connect.Open(ctx, target)
	if err != nil {
		return nil, err
	}
	if isLocal, _ := isLoopback(f.listenAddress); isLocal { // senders of traces have no token
		f.traceRecorder = &callgraph.Recorder{}
	}
	p, err := openPanel(ctx, client, f, store.New(c.Backend, store.WithRegistry(c.InstancesByService)), c, target)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w (choose another address with --panel, or disable the panel with --panel=)", err), connect.Close(c.Close))
	}
	addrs["panel"] = p.address
	if f.traceRecorder != nil {
		addrs["traces"] = p.address + receiver.Path
	}
	return func() error { return errors.Join(p.close(), connect.Close(c.Close)) }, nil
}

func printAddresses(out *printer.Printer, addrs map[string]string, messages string) {
	out.Printf("Nacos  http  %s\n       grpc  %s\n", addrs["http"], addrs["grpc"])
	if addrs["rocketmq"] != "" {
		out.Printf("RocketMQ     %s\n", addrs["rocketmq"])
	}
	if addrs["panel"] != "" {
		out.Printf("Panel        %s\n", addrs["panel"])
	}
	if addrs["traces"] != "" {
		out.Printf("Traces OTLP  %s\n", addrs["traces"])
	}
	out.Printf("\nexport BLUE_GREEN_NACOS_ADDR=%s\n\nInterrupt to stop; ", addrs["http"])
	if messages != "" {
		out.Printf("RocketMQ's data is saved to %s, everything else is in memory.\n", messages)
	} else {
		out.Printf("everything is in memory.\n")
	}
}
