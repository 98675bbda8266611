// Command realstack starts a real Nacos server on the loopback interface of this machine, and also
// a real RocketMQ with -rocketmq. It prints their addresses and keeps them running until it is
// interrupted. Then it stops them and deletes their data.
//
//	go run ./cmd/realstack [-port 8848] [-rocketmq] [-nameport 9876] [-v]
//
// The first line on standard output is the address of Nacos, the second that of the name server.
//
// It needs Maven and a JDK of at least version 17. With Docker, compose.yaml in the integration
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
	port := flag.Int("port", 0, "Nacos' HTTP `port`; gRPC is 1000 above it (0: 8848, or another when that is taken)")
	heap := flag.Int("heap", 512, "Nacos' Java heap in `megabytes`")
	mq := flag.Bool("rocketmq", false, "start a RocketMQ name server and broker as well")
	namePort := flag.Int("nameport", 0, "the name server's `port` (0: 9876, or another when that is taken)")
	verbose := flag.Bool("v", false, "print the servers' output")
	flag.Parse()
	var output io.Writer
	if *verbose {
		output = os.Stderr
	}
	s := &stack{
		nacos:    nacos.Options{Port: *port, HeapMB: *heap, Output: output},
		rocketmq: rocketmq.Options{NamePort: *namePort, Output: output},
		withMQ:   *mq,
	}
	if err := s.run(); err != nil {
		fmt.Fprintln(os.Stderr, "realstack:", err)
		os.Exit(1)
	}
}

// stack contains the configuration of the servers.
type stack struct {
	nacos    nacos.Options
	rocketmq rocketmq.Options
	withMQ   bool
}

func (s *stack) run() error {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	fmt.Fprintf(os.Stderr, "starting Nacos %s (the first start on a machine downloads about 150 MB) …\n", nacos.Version)
	names, err := nacos.Start(ctx, s.nacos)
	if err != nil {
		return err
	}
	defer names.Stop()
	fmt.Fprintf(os.Stderr, "port %d (cluster protocol) listens on ALL interfaces: Nacos offers no other way; HTTP and gRPC are on loopback only\n", names.Port()-1000)
	fmt.Fprintf(os.Stderr, "data and logs: %s (removed at the end); stop with Ctrl-C\n", names.Home())
	fmt.Println(names.Addr())
	if !s.withMQ {
		return wait(ctx, names, nil)
	}
	broker, err := s.startRocketMQ(ctx)
	if err != nil {
		return err
	}
	defer broker.Stop()
	return wait(ctx, names, broker)
}

func (s *stack) startRocketMQ(ctx context.Context) (*rocketmq.Server, error) {
	rlog.SetLogLevel("error") // otherwise the client prints every connection on standard output
	fmt.Fprintf(os.Stderr, "starting RocketMQ %s (the first start on a machine downloads about 85 MB) …\n", rocketmq.Version)
	broker, err := rocketmq.Start(ctx, s.rocketmq)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "the broker at %s keeps its port for replicas, one above, open on ALL interfaces: RocketMQ offers no other way\n", broker.Broker().Addr())
	fmt.Fprintf(os.Stderr, "data and logs: %s (removed at the end)\n", broker.Home())
	fmt.Println(broker.NameServer().Addr())
	return broker, nil
}

// wait returns when ctx ends or a server stops unexpectedly.
func wait(ctx context.Context, names *nacos.Server, broker *rocketmq.Server) error {
	var nameServer, messages <-chan struct{} // a nil channel never becomes ready
	if broker != nil {
		nameServer, messages = broker.NameServer().Done(), broker.Broker().Done()
	}
	select {
	case <-ctx.Done():
		fmt.Fprintln(os.Stderr, "stopping …")
		return nil
	case <-names.Done():
		return fmt.Errorf("the Nacos server ended by itself\n%s", names.Logs(40))
	case <-nameServer:
		return errors.New("the name server ended by itself\n" + broker.NameServer().Logs(40))
	case <-messages:
		return errors.New("the broker ended by itself\n" + broker.Broker().Logs(40))
	}
}
