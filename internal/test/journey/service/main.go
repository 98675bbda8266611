// Command service is the program of all services in a journey. It adopts the SDK with the lines of the
// manual and keeps its defaults. With the argument create-topic, it only creates its topics.
// With the argument console, it reads or writes the configuration.
package main

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"os"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// callTimeout is the time that callers give a request.
const callTimeout = 10 * time.Second

// call does a piece of work. It returns SERVICE/VERSION of each process that took part.
type call func(ctx context.Context, work int64) (path string, err error)

// process is a running service.
type process struct {
	script.Role
	app      *bluegreen.App
	version  string
	ledger   *os.File
	next     call // nil at the end of a chain
	warmth   warmth
	adoption script.Adoption

	settings atomic.Pointer[script.Settings]
}

// adapters has the two sides of each adapter.
var adapters = map[script.Adapter]struct {
	serve func(*process) error
	dial  func(*process) (call, error)
}{
	script.Entry:    {serve: serveEntry},
	script.Front:    {serve: serveFront},
	script.Plain:    {serve: servePlain},
	script.HTTP:     {serveHTTP, dialHTTP},
	script.GRPC:     {serveGRPC, dialGRPC},
	script.Dubbo:    {serveDubbo, dialDubbo},
	script.Consumer: {consume, startProducer},
	script.Worker:   {runWorker, openSpool},
	script.Job:      {serve: runJob},
}

func main() {
	if operator, service := os.Getenv(nacos.EnvUsername), os.Getenv("BLUE_GREEN_SERVICE"); operator != "" && operator != login.User && service != "" {
		_ = os.Setenv(nacos.EnvUsername, operator+"-"+service) // see journey.Logins
	}
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() (err error) {
	if len(os.Args) > 1 && os.Args[1] == "console" {
		return useConsole(os.Args[2:])
	}
	p := &process{version: os.Getenv("BLUE_GREEN_VERSION")}
	if err := json.Unmarshal([]byte(os.Getenv(script.EnvRole)), &p.Role); err != nil {
		return err
	}
	if len(os.Args) > 1 {
		return createTopics(p.Topic)
	}
	if p.fault() == script.NeverStarts {
		return errBadCode
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		log.Fatal("the test has ended")
	}()
	if p.ledger, err = os.OpenFile(p.Ledger, os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return err
	}
	if err := p.applyMistake(); err != nil {
		return err
	}
	var opts []bluegreen.Option
	if p.Adapter != script.Dubbo && p.Next.Adapter != script.Dubbo || p.Oversight == script.PlainReceiver {
		opts = append(opts, bluegreen.WithoutAdapters()) // as if the program did not import rpc
	}
	stage, _ := os.ReadFile(script.AdoptionFile) // most rows have none
	if p.adoption = script.Adoption(stage); p.Adapter != script.Plain && p.adoption != script.OnlyEtcd && p.adoption != script.WithoutSDK {
		app, err := bluegreen.Start(p.Name, opts...)
		if err != nil {
			return err
		}
		p.app = app
	}
	p.applyChanges()
	if err := p.followSettings(); err != nil {
		return err
	}
	if dial := adapters[p.Next.Adapter].dial; dial != nil {
		if p.next, err = dial(p); err != nil {
			return err
		}
	}
	p.applyOversights()
	if serve := plainReceivers[p.Adapter]; serve != nil && p.Oversight == script.PlainReceiver {
		return serve(p)
	}
	return adapters[p.Adapter].serve(p)
}

// work is the business code of every service.
func (p *process) work(ctx context.Context, work int64) (string, error) {
	if p.RecordsRequests {
		p.record(script.StartedOn(os.Getenv("LISTEN")), work)
	}
	if work == script.ExportWork && p.ExportsLater {
		p.app.Go(ctx, "export", p.export)
		return p.Name, nil
	}
	fault := p.fault()
	if bluegreen.Outcome(ctx, "approved", fault != script.Declines); isRare(work) && p.Adapter == script.HTTP && p.Oversight != script.HiddenRoutes {
		bluegreen.Route(ctx, "/checkout")
	}
	time.Sleep(p.warmth.delay(fault))
	if work <= script.GarbledWork || spoils(fault, work) || fault == script.HasCapacity && !capacity.Allow() {
		p.record(script.Spoiled, work)
		return "", misbehave(fault, work)
	}
	path := p.Name + "/" + p.version + p.settingsName()
	endsHere := p.next == nil || work%max(1, p.Next.GetsEvery) != 0
	if endsHere || fault == script.SkipsCall {
		return path, nil
	}
	if fault == script.Garbles {
		_, _ = p.next(ctx, script.GarbledWork-work)
		return path, nil
	}
	rest, err := p.next(ctx, work)
	return path + " " + rest, err
}

func (p *process) record(event script.Event, work int64) {
	p.writeLine(script.Line{Event: event, Work: work})
}

// writeLine appends to the ledger with one write, so that the lines of processes do not mix.
func (p *process) writeLine(l script.Line) {
	l.Version, l.At = p.version, time.Now()
	if err := json.NewEncoder(p.ledger).Encode(l); err != nil {
		log.Fatal(err)
	}
}
