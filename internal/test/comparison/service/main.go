// Service is the program that package comparison runs. The build tag plain leaves out the SDK, and no_dubbo leaves out
// dubbo-go.
//
// It prints its events to the file descriptor 3, one in a line. A caller repeats its first call until it succeeds, and
// then makes a slow call for each line of its input. At SIGUSR1, a process prints what it uses.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

var (
	name      = flag.String("name", "", "name of the service")
	protocol  = flag.String("protocol", "", "dubbo, grpc or http")
	provides  = flag.String("provides", "", "dubbo-go: the interface to export")
	refers    = flag.String("refers", "", "dubbo-go: the references; the process calls the first one")
	listen    = flag.String("listen", "", "gRPC and HTTP: the address of the server")
	target    = flag.String("target", "", "gRPC and HTTP: the address to call")
	discovers = flag.Bool("discovers", false, "gRPC and HTTP: with the SDK, register the server and find the target in Nacos")
	install   = flag.Bool("install", false, "start with sdk.NewClient and rpc.Install")
	early     = flag.Bool("early", false, "dubbo-go: create the references before bluegreen.Start")
	warmUp    = flag.Duration("warm-up", 0, "dubbo-go: time between the references and the server")
	jobs      = flag.Int("jobs", 0, "number of busy jobs next to the server")
	deadline  = flag.Duration("deadline", time.Minute, "deadline of a first call")
)

const (
	// slowArgument makes the provider answer after slowCallTime.
	slowArgument = "slow"
	slowCallTime = time.Second

	// A first call is late after lateTicks. A process that gets no CPU time misses ticks, so a busy machine does not
	// make a call late. The limit is below the 3 s for which the SDK can wait for its rules.
	tick      = 50 * time.Millisecond
	lateTicks = 40
)

// callFunc calls the provider.
type callFunc func(ctx context.Context, argument string) error

// protocols has a function for each protocol. It starts the server or the client, and returns when the process stops.
var protocols = map[string]func(*process) error{"grpc": runGRPC, "http": runHTTP}

var events = os.NewFile(3, "events")

func emit(event string) { fmt.Fprintln(events, event) }

func main() {
	flag.Parse()
	emitUsageOnSignal()
	emit("started")
	p, err := start()
	if err == nil {
		startJobs(p)
		err = protocols[*protocol](p)
	}
	if activeRuns.Load() > 0 {
		emit("run was cut")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "service:", err)
		os.Exit(1)
	}
}

// answer is the handler of the provider.
func answer(argument string) {
	if argument == slowArgument {
		emit("slow call arrived")
		time.Sleep(slowCallTime)
	}
}

func makeCalls(call callFunc) {
	makeFirstCall(call)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if callOnce(call, slowArgument, time.Minute) {
			emit("slow call succeeded")
		} else {
			emit("slow call failed")
		}
	}
}

func makeFirstCall(call callFunc) {
	var ticks atomic.Int64
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	go func() {
		for range ticker.C {
			ticks.Add(1)
		}
	}()
	for !callOnce(call, "", *deadline) {
		emit("call failed")
		time.Sleep(10 * tick)
	}
	if ticks.Load() >= lateTicks {
		emit("call was late")
	}
	emit("call succeeded")
}

func callOnce(call callFunc, argument string, deadline time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	err := call(ctx, argument)
	if err != nil {
		text, _, _ := strings.Cut(err.Error(), "\n")
		fmt.Fprintln(os.Stderr, "service: the call has failed:", text)
	}
	return err == nil
}
