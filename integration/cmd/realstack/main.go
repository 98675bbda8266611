// Command realstack starts a real Nacos server on the loopback interface of this machine, and also
// a real RocketMQ with -rocketmq. It prints their addresses and keeps them running until it is
// interrupted. Then it stops them and deletes their data.
//
//	go run ./cmd/realstack [-port 8848] [-rocketmq] [-nameport 9876] [-v]
//
// The first line on standard output is the address of Nacos, the second that of the name server.
//
// It needs Maven and a JDK of at least version 25. With Docker, compose.yaml in the integration
// folder starts the same Nacos. The servers have no access control, so use them only for
// development.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
)

func main() {
	port := flag.Int("port", 0, "HTTP `port` of Nacos; the gRPC port is 1000 higher (default 8848, or a free port if 8848 is in use)")
	heap := flag.Int("heap", 512, "Java heap size of Nacos in `megabytes`")
	mq := flag.Bool("rocketmq", false, "also start a RocketMQ name server and broker")
	namePort := flag.Int("nameport", 0, "`port` of the RocketMQ name server (default 9876, or a free port if 9876 is in use)")
	verbose := flag.Bool("v", false, "print the servers' output")
	flag.Parse()
	var output io.Writer
	if *verbose {
		output = os.Stderr
	}
	s := &serverConfig{
		nacosOptions:    nacos.Options{Port: *port, HeapMB: *heap, Output: output},
		rocketMQOptions: rocketmq.Options{NamePort: *namePort, Output: output},
		startsRocketMQ:  *mq,
	}
	if err := s.runServers(); err != nil {
		fmt.Fprintln(os.Stderr, "realstack:", err)
		os.Exit(1)
	}
}

// serverConfig contains the configuration of the servers.
type serverConfig struct {
	nacosOptions    nacos.Options
	rocketMQOptions rocketmq.Options
	startsRocketMQ  bool
}

func (s *serverConfig) runServers() error {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	fmt.Fprintf(os.Stderr, "starting Nacos %s (the first start on a machine downloads about 150 MB) …\n", nacos.Version)
	names, err := nacos.Start(ctx, s.nacosOptions)
	if err != nil {
		return err
	}
	defer names.Stop()
	fmt.Fprintf(os.Stderr, "warning: the Nacos cluster port %d listens on ALL interfaces, and no setting restricts it; the HTTP and gRPC ports listen on loopback only\n", names.Port()-1000)
	fmt.Fprintf(os.Stderr, "Nacos data and logs are in %s (deleted on exit); press Ctrl-C to stop\n", names.Home())
	fmt.Println(names.Addr())
	if !s.startsRocketMQ {
		return awaitInterruptOrServerExit(ctx, names, nil)
	}
	broker, err := s.startRocketMQ(ctx)
	if err != nil {
		return err
	}
	defer broker.Stop()
	return awaitInterruptOrServerExit(ctx, names, broker)
}

func (s *serverConfig) startRocketMQ(ctx context.Context) (*rocketmq.Server, error) {
	rlog.SetLogLevel("error") // otherwise the client prints every connection on standard output
	fmt.Fprintf(os.Stderr, "starting RocketMQ %s (the first start on a machine downloads about 85 MB) …\n", rocketmq.Version)
	broker, err := rocketmq.Start(ctx, s.rocketMQOptions)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "warning: the replication port of the broker at %s (its main port + 1) listens on ALL interfaces, and no setting restricts it\n", broker.Broker().Addr())
	fmt.Fprintf(os.Stderr, "RocketMQ data and logs are in %s (deleted on exit)\n", broker.Home())
	fmt.Println(broker.NameServer().Addr())
	return broker, nil
}

// awaitInterruptOrServerExit returns when ctx ends or a server stops unexpectedly.
func awaitInterruptOrServerExit(ctx context.Context, names *nacos.Server, broker *rocketmq.Server) error {
	var nameServer, messages <-chan struct{} // a nil channel never becomes ready
	if broker != nil {
		nameServer, messages = broker.NameServer().Done(), broker.Broker().Done()
	}
	select {
	case <-ctx.Done():
		fmt.Fprintln(os.Stderr, "stopping …")
		return nil
	case <-names.Done():
		return fmt.Errorf("the Nacos server exited unexpectedly\n%s", names.Logs(40))
	case <-nameServer:
		return errors.New("the RocketMQ name server exited unexpectedly\n" + broker.NameServer().Logs(40))
	case <-messages:
		return errors.New("the RocketMQ broker exited unexpectedly\n" + broker.Broker().Logs(40))
	}
}
