// Command service is each process of package mqkinds. The service gateway makes requests, order sends each kind of
// message in each request, and stock consumes them. The program must also compile with the last release.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/integration/mqkinds"
)

// process is the running program.
type process struct {
	mqkinds.Config
	app   *bluegreen.App // nil in a plain process
	stops []func() error // run in reverse order at the end

	outputMu sync.Mutex
}

func main() {
	p := &process{}
	check(json.Unmarshal([]byte(os.Getenv(mqkinds.ConfigEnv)), &p.Config))
	rlog.SetLogLevel("fatal")
	primitive.PanicHandler = func(v any) { log.Print("panic in the client: ", v) }
	if !p.IsPlain {
		p.app = must(bluegreen.Start(p.Service))
	}
	switch p.Service {
	case "gateway":
		p.serve(p.startGateway())
	case "order":
		p.serve(p.startOrder())
	case "stock":
		p.startStock()
		p.serve(func(http.ResponseWriter, *http.Request) {})
	}
	for _, stop := range slices.Backward(p.stops) {
		logFailure("stop", stop())
	}
}

// serve blocks until the process gets SIGTERM and has answered its in-flight requests.
func (p *process) serve(handler http.HandlerFunc) {
	server := &http.Server{Addr: p.Addr, Handler: handler}
	p.emit(mqkinds.Event{Action: mqkinds.Started})
	switch {
	case p.IsPlain:
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		defer stop()
		go func() { log.Print(server.ListenAndServe()) }()
		<-ctx.Done()
		logFailure("stop the server", server.Shutdown(context.Background()))
	case p.Service == "order":
		logFailure("serve", bghttp.ListenAndServe(p.app, server))
	default:
		logFailure("serve", p.app.ListenAndServe(server))
	}
}

func (p *process) emit(e mqkinds.Event) {
	e.Process, e.Time = p.Name, time.Now()
	p.outputMu.Lock()
	defer p.outputMu.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(e))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func logFailure(what string, err error) {
	if err != nil {
		log.Printf("failed to %s: %v", what, err)
	}
}

func encode(m mqkinds.Message) []byte { return must(json.Marshal(m)) }

func decode(body []byte) (m mqkinds.Message) {
	check(json.Unmarshal(body, &m))
	return m
}
