// Command shop runs a complete blue-green release of a small shop on one computer. The shop has
// about 24 processes that call each other with dubbo-go under constant load. The demo shows the
// release live and ends with a verdict. A first attempt has a bug, and rolls back by itself.
//
//	go run ./examples/shop
//
// The files, in a suitable order for reading:
//
//	topology.go             the services, their calls, the channels
//	handler.go, triple.go   the business logic; it does not depend on colours
//	sdk.go                  starts the SDK in a process
//	messages.go             orders as messages: producer and subscribers
//	settlement.go           a timed job with shards on several processes
//	service.go, gateway.go, nosdk.go   the processes; dubbo.go: their dubbo-go
//	script.go               the release, as data
//	driver.go               runs the release with internal/control/store; operator.go opens the store
//	child.go, process.go, fleet.go, events.go   the child processes, which run the same program
//	load.go                 the load at the gateway
//	internal/tally          the checks: crossings, shares, drained processes, verdict
//	machine.go              measures whether the machine is fast enough
//	backend.go              the Nacos and RocketMQ of the demo
//	view.go, frame.go       the output in the terminal; panel.go: in a browser
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	switch err := runCommand(os.Args[1:]); {
	case errors.Is(err, errTooSlow): // the verdict has explained it
		os.Exit(exitTooSlow)
	case err != nil:
		fmt.Fprintln(os.Stderr, "shop:", err)
		os.Exit(1)
	}
}

// exitTooSlow is the exit code of a run that has failed on a machine that is too slow.
const exitTooSlow = 3

var errTooSlow = errors.New("the machine is too slow")

// options contains the command-line flags.
type options struct {
	fast           bool
	nacosAddr      string
	nameServerAddr string
	runID          string
	verdictFile    string
	verbose        bool
	panelAddr      string
}

func parseFlags(args []string) (options, error) {
	var o options
	fs := flag.NewFlagSet("shop", flag.ContinueOnError)
	fs.BoolVar(&o.fast, "fast", false, "use shorter release steps, for continuous integration")
	fs.StringVar(&o.nacosAddr, "nacos", "", "host:port of a real Nacos (login: $BLUE_GREEN_NACOS_USERNAME, $BLUE_GREEN_NACOS_PASSWORD); default: an embedded server")
	fs.StringVar(&o.nameServerAddr, "rocketmq", "", "host:port of a real RocketMQ name server; default: an embedded server")
	fs.StringVar(&o.runID, "run", fmt.Sprintf("%08x", rand.Uint32()), "ID of this run, used as the suffix of its Nacos groups BLUE_GREEN_… and SHOP_…")
	fs.StringVar(&o.verdictFile, "json", "", "write the result as JSON to this file")
	fs.BoolVar(&o.verbose, "v", false, "also print each change of the rules, the measured shares and the logs of all processes")
	fs.StringVar(&o.panelAddr, "panel", "", "serve the web panel on this address, such as 127.0.0.1:8850; the shop then keeps running after the release until you press Ctrl-C")
	if err := fs.Parse(args); err != nil {
		return o, err
	}
	if fs.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q", fs.Arg(0))
	}
	return o, nil
}

func runCommand(args []string) error {
	if len(args) == 2 && args[0] == "-child" {
		return runChild(args[1])
	}
	o, err := parseFlags(args)
	if errors.Is(err, flag.ErrHelp) {
		return nil
	}
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go cancelWhenStdinCloses(cancel)
	verdict, err := runDemo(ctx, cancel, o)
	if err != nil && !verdict.IsMachineTooSlow() { // on a slow machine, the servers may also close too late
		return err
	}
	if o.verdictFile != "" {
		b, err := json.MarshalIndent(verdict, "", "  ")
		if err != nil {
			return err
		}
		if err := os.WriteFile(o.verdictFile, append(b, '\n'), 0o600); err != nil {
			return err
		}
	}
	if verdict.IsMachineTooSlow() {
		return errTooSlow
	}
	if !verdict.OK {
		return errors.New("the release did not meet its guarantees")
	}
	return nil
}

// cancelWhenStdinCloses ends the demo when the pipe at its standard input is closed, so that the demo ends
// with the program that has started it. A pipe that is closed from the start has no effect, because
// some build servers use one.
func cancelWhenStdinCloses(cancel context.CancelCauseFunc) {
	info, err := os.Stdin.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return
	}
	began := time.Now()
	_, _ = io.Copy(io.Discard, os.Stdin)
	if time.Since(began) > time.Second {
		cancel(errors.New("standard input was closed"))
	}
}
