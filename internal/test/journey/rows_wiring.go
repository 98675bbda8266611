package journey

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// wiringRows returns the rows that remove one piece of wiring each, and expect plan to name exactly that piece.
func wiringRows() (rows []Row) {
	type service = script.Service
	const client, receiver = script.PlainClient, script.PlainReceiver
	for _, c := range []struct {
		name  string
		order service // web calls it
		want  string  // the start of the only gap; "": none
	}{
		{"dubbo client", service{Adapter: script.Dubbo, Oversight: client}, "order gets calls from a client without the SDK (shop.order.Order from 127.0.0.1"},
		{"dubbo server", service{Adapter: script.Dubbo, Oversight: receiver, Registration: script.ByInterface}, "order seems to run a server without the SDK (dubbo)"},
		{"grpc client", service{Adapter: script.GRPC, Oversight: client}, "order gets calls from a client without the SDK (/grpc.testing.TestService/UnaryCall from 127.0.0.1"},
		{"grpc server", service{Adapter: script.GRPC, Oversight: receiver}, "order seems to run a server without the SDK (grpc)"},
		{"grpc interceptor", service{Adapter: script.GRPC, Oversight: script.OuterInterceptor}, "in order, the gRPC interceptor main.checkLogin runs before the SDK"},
		{"http client", service{Adapter: script.HTTP, Oversight: client}, "order gets calls from a client without the SDK (HTTP from 127.0.0.1"},
		{"http server", service{Adapter: script.HTTP, Oversight: receiver}, "order reports no server"},
		{"http routes", service{Adapter: script.HTTP, Oversight: script.HiddenRoutes}, "order serves HTTP and reports no routes"},
		{"context", service{Adapter: script.HTTP, Oversight: script.LostContext}, "service web makes calls without the context of a request (order)"},
		{"producer", service{Adapter: script.Consumer, HasPlainProducer: true}, "order consumes topic TOPIC, to which no process sends with the SDK"},
		{"consumer", service{Adapter: script.Consumer, Oversight: receiver}, "order consumes in group TOPIC without the SDK"},
		{"worker", service{Adapter: script.Worker, Oversight: receiver}, "order reports no server, consumer, worker or job"},
		{"job", service{Adapter: script.Job, Oversight: receiver}, "order seems to run a cron scheduler without the SDK"},
		{"declared", service{Adapter: script.HTTP, Oversight: client, Intends: "callers"}, ""},
		{"unseen second client", service{Adapter: script.HTTP, Oversight: script.SecondClient}, ""},
		{"unseen second loop", service{Adapter: script.Worker, Oversight: script.SecondLoop}, ""},
	} {
		c.order.Name, c.order.IsUnmigrated = "order", true
		rows = append(rows, Row{Name: "wiring/" + c.name, Chain: append(chainOf(script.HTTP), c.order), IsShort: true, Steps: func(j *Journey) {
			j.expectGap(strings.ReplaceAll(c.want, "TOPIC", j.id))
		}})
	}
	entry := chainOf(script.HTTP, script.HTTP)
	entry[0].Oversight = receiver
	rows = append(rows, Row{Name: "wiring/own server", Chain: entry, IsShort: true, Steps: func(j *Journey) {
		j.expectGap("web runs an HTTP server on port ")
		j.expectOutput("plan", "requests begin in gateway (server: http)")
	}})
	wired := append(slices.Clone(mixedChain), service{Name: "settle", Adapter: script.Job})
	return append(rows, Row{Name: "wiring/complete", Chain: wired, IsShort: true, Steps: func(j *Journey) {
		j.expectGap("")
		j.Do("channel", "set", channel, "--services", "web,stock,books,settle")
		j.expectGap("web calls order, whose processes have colours but no channel")
	}})
}

// expectGap waits until plan has examined all services and names only the gap that begins with want, or none for "".
// It then checks the texts of plan and lint, and that both succeed.
func (j *Journey) expectGap(want string) {
	j.t.Helper()
	j.write("preview.yaml", "apiVersion: bluegreen/v1\nchannel: "+channel+"\nrelease: v2\nfirst: blue\ndeploy: {command: ./deploy.sh v2}\n")
	j.await("plan names the gap", func() error {
		type service struct{ Examined bool }
		var got struct {
			Forecast struct {
				Coverage struct {
					Services []service
					Gaps     []struct{ Text struct{ Text string } }
				}
			}
		}
		out, err := j.command(j.t.Context(), "bluegreen", "plan", "preview.yaml", "-o", "json").Output()
		j.must(err)
		j.must(json.Unmarshal(out, &got))
		c := got.Forecast.Coverage
		isRight := want == "" && len(c.Gaps) == 0 || want != "" && len(c.Gaps) == 1 && strings.HasPrefix(c.Gaps[0].Text.Text, want)
		if !isRight || len(c.Services) == 0 || slices.Contains(c.Services, service{}) {
			pause.For(j.t.Context(), 3*time.Second) // many rows ask at once
			return fmt.Errorf("got %+v, want %q", c, want)
		}
		return nil
	})
	j.Do("plan", "preview.yaml", "--verbose")
	j.expectOutput("plan", cmp.Or(want, "the release controls only the following work"))
	j.Do("lint")
	j.expectOutput("lint", want)
}
