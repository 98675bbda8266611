package coverage

import (
	"encoding/json"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// shop is a wired fleet: order calls stock and sends it messages, and admin does neither.
type shop struct {
	Input
	order, stock, admin *sdk.Report
}

func set(r *sdk.Report, section string, value any) {
	text, _ := json.Marshal(value)
	r.Sections[section], r.Caps = []json.RawMessage{text}, append(r.Caps, section)
}

func edit(r *sdk.Report, change func(*census.Census)) {
	c := fleet.CensusOf(r)
	change(&c)
	set(r, census.Section, c)
}

func newShop() *shop {
	s := &shop{Channel: &sdk.Channel{Services: []string{"order", "stock"}}, Now: time.Unix(9000, 0), HasChannel: func(string) bool { return false }}
	for i, service := range []string{"order", "stock", "admin"} {
		s.Reports = append(s.Reports, sdk.Report{Identity: sdk.Identity{Service: service, Color: sdk.Blue, PID: 1}, Address: fmt.Sprint("10.0.0.", i+1), Sections: map[string][]json.RawMessage{}})
		set(&s.Reports[i], census.Section, census.Census{IsMeasured: true, Running: []census.Kind{census.GRPC}, Facts: map[census.Fact][]string{census.Servers: {"grpc"}}})
	}
	s.order, s.stock, s.admin = &s.Reports[0], &s.Reports[1], &s.Reports[2]
	s.order.Caps = append(s.order.Caps, "mq history")
	set(s.order, inventory.Section, inventory.Inventory{References: []string{"shop.Stock:1.0"}})
	set(s.stock, inventory.Section, inventory.Inventory{Interfaces: map[string][]string{"shop.Stock": nil}})
	edit(s.order, func(c *census.Census) { c.Facts[census.SentTopics] = []string{"orders"} })
	edit(s.stock, func(c *census.Census) {
		c.Work = []census.Work{
			{Kind: census.GRPC, Name: "shop.Stock", Method: "/shop.Stock/Take", Senders: []string{"10.0.0.1"}, Last: 8900},
			{Kind: census.Messages, Name: "stock (base) prod%orders", Last: 8900},
		}
	})
	return s
}

type change = func(*shop)

func fact(of func(*shop) *sdk.Report, name census.Fact, values ...string) change {
	return func(s *shop) { edit(of(s), func(c *census.Census) { c.Facts[name] = values }) }
}

func order(s *shop) *sdk.Report { return s.order }
func stock(s *shop) *sdk.Report { return s.stock }
func plainClient(s *shop)       { set(s.order, inventory.Section, inventory.Inventory{}) }
func plainConsumer(s *shop) {
	edit(s.stock, func(c *census.Census) { c.Running = append(c.Running, census.Messages) })
}

func jobAndScheduler(s *shop) {
	s.stock.Caps = append(s.stock.Caps, sdk.KindJob)
	edit(s.stock, func(c *census.Census) { c.Running = append(c.Running, census.Jobs) })
}

func sender(host string) change {
	return func(s *shop) { edit(s.stock, func(c *census.Census) { c.Work[0].Senders = []string{host} }) }
}

func admin(s *shop) *sdk.Report { return s.admin }

func ownServer(of func(*shop) *sdk.Report, kind census.Kind, port int) change {
	return func(s *shop) {
		set(of(s), lostcontext.PlainServersSection, []lostcontext.PlainServer{{Kind: kind, Port: port}})
	}
}

func TestOriginsAreWhereNoProcessSendsWithTheSDK(t *testing.T) {
	const wired = "requests begin in admin (server: grpc), order (server: grpc)"
	work := func(s *shop) {
		set(s.stock, inventory.Section, json.RawMessage(`{"interfaces": {"shop.Stock": null}, "jobs": {"reprice": ""},
			"groups": {"worker:mail": {}, "stock": {"topics": {"orders": {}, "binlog": {}}}}}`))
	}
	for want, changes := range map[string][]change{
		wired: nil,
		wired + ", stock (consumer: binlog, worker:mail, job: reprice)":                           {work},
		wired + ", stock (server: http)":                                                          {fact(stock, census.Servers, "grpc", "http"), func(s *shop) { set(s.stock, hop.EntrySection, true) }},
		"requests begin in admin (server: grpc), order (no server with the SDK, so at its calls)": {fact(order, census.Servers)},
	} {
		s := newShop()
		for _, change := range changes {
			change(s)
		}
		if got := Find(s.Input).Origins.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func member(id string) change {
	return func(s *shop) { s.PlainConsumers = map[string][]string{"books": {id}} }
}

func TestGapsRestOnEvidence(t *testing.T) {
	plainProducer := fact(order, census.SentTopics)
	noRoutes := func(s *shop) { edit(s.order, func(c *census.Census) { c.LacksRoutes = true }) }
	onlyOrder := func(s *shop) { s.Channel.Services = []string{"order"} }
	lost := func(s *shop) { set(s.order, lostcontext.Section, []string{"stock", lostcontext.More}) }
	for name, c := range map[string]struct {
		changes []change
		want    string
	}{
		"wired":                        {nil, ""},
		"plain client":                 {[]change{plainClient}, "/shop.Stock/Take from 10.0.0.1 (host of order)"},
		"one of two callers":           {[]change{sender("10.0.0.3")}, "from 10.0.0.3 (host of admin)"},
		"reused address":               {[]change{sender("10.0.0.3"), func(s *shop) { s.admin.Identity.Start = s.Now }}, ""},
		"translated address":           {[]change{sender("10.9.9.9")}, ""},
		"Kubernetes Service":           {[]change{plainClient, fact(order, census.DNSCallees, "stock")}, ""},
		"cut inventory":                {[]change{func(s *shop) { set(s.order, inventory.Section, inventory.Inventory{IsCut: true}) }}, ""},
		"guarded caller":               {[]change{plainClient, sender("10.9.9.9"), func(s *shop) { s.admin.Identity.Version = sdk.Guarded }}, ""},
		"declared caller":              {[]change{plainClient, fact(stock, census.Intended, "callers:shop.Stock")}, ""},
		"another declared caller":      {[]change{plainClient, fact(stock, census.Intended, "callers:shop.Admin")}, "/shop.Stock/Take"},
		"no routes":                    {[]change{noRoutes}, "order serves HTTP and reports no routes"},
		"no routes on purpose":         {[]change{noRoutes, fact(order, census.Intended, "routes")}, ""},
		"plain producer":               {[]change{plainProducer}, "stock consumes topic orders"},
		"restarted producer":           {[]change{plainProducer, func(s *shop) { s.order.Identity.Start = s.Now }}, ""},
		"producer with an old SDK":     {[]change{plainProducer, func(s *shop) { s.order.Caps = []string{"mq history"} }}, ""},
		"consumer without brokers":     {[]change{plainConsumer}, "stock seems to run a RocketMQ consumer"},
		"consumer on the brokers":      {[]change{member("10.0.0.2@1#77")}, "stock consumes in group books"},
		"named consumer":               {[]change{plainConsumer, member("10.0.0.2@books")}, "stock consumes in group books"},
		"consumer of a neighbour":      {[]change{member("10.0.0.2@2#77")}, ""},
		"consumer of another pod":      {[]change{plainConsumer, member("10.9.9.9@1#77")}, "stock seems to run a RocketMQ consumer"},
		"timer next to a job":          {[]change{jobAndScheduler}, "stock seems to run a cron scheduler"},
		"callee without a channel":     {[]change{onlyOrder}, "order calls stock, whose"},
		"neutral callee":               {[]change{onlyOrder, func(s *shop) { s.stock.Identity.Color = sdk.Neutral }}, ""},
		"cut list":                     {[]change{fact(stock, census.Interceptors, strings.Fields("a b c d e f g")...)}, "a, b, c, d, e and 2 more"},
		"own HTTP server of a gateway": {[]change{ownServer(admin, census.HTTP, 8080)}, "admin runs an HTTP server on port 8080 without the SDK"},
		"own gRPC server":              {[]change{fact(order, census.Servers), ownServer(order, census.GRPC, 0)}, "order runs a gRPC server without the SDK"},
		"declared own server":          {[]change{ownServer(admin, census.HTTP, 8080), fact(admin, census.Intended, "server:http")}, ""},
		"cut lost contexts":            {[]change{lost}, "(stock, and more)"},
		"declared lost contexts":       {[]change{lost, fact(order, census.Intended, "context")}, ""},
	} {
		s := newShop()
		for _, change := range c.changes {
			change(s)
		}
		got := Find(s.Input)
		if c.want == "" && len(got.Gaps) != 0 || c.want != "" && (len(got.Gaps) != 1 || !strings.Contains(got.Gaps[0].Text.String(), c.want)) {
			t.Errorf("%s: got %v, want only %q", name, got.Gaps, c.want)
		}
	}
}

func TestOlderWorkOfAnotherProcessHidesNoGap(t *testing.T) {
	for start, want := range map[int64]int{8700: 1, 8850: 1, 8950: 0} {
		s, other := newShop(), newShop().stock
		fact(order, census.SentTopics)(s)
		s.order.Identity.Start = time.Unix(start, 0)
		edit(other, func(c *census.Census) { c.Work[1].Last = 8800 })
		s.Reports = append(s.Reports, *other)
		if got := Find(s.Input).Gaps; len(got) != want {
			t.Errorf("messages at 8800 and 8900, producer started at %d: got %v, want %d gaps", start, got, want)
		}
	}
}

func TestLinesClaimOnlyWhatIsKnown(t *testing.T) {
	section := func(name, text string) change { return func(s *shop) { set(s.stock, name, json.RawMessage(text)) } }
	worker := section(inventory.Section, `{"interfaces": {"shop.Stock": null}, "groups": {"worker:mail": {}}}`)
	for want, changes := range map[string][]change{
		"":                                       nil,
		"not searched for other work":            {func(s *shop) { delete(s.stock.Sections, census.Section) }},
		"not searched for other servers":         {func(s *shop) { edit(s.stock, func(c *census.Census) { c.IsUnsearched = true }) }},
		"only partly searched":                   {func(s *shop) { edit(s.stock, func(c *census.Census) { c.IsCut = true }) }},
		"seems to run a plain RocketMQ consumer": {worker, plainConsumer},
		"has a plain consumer in group books":    {worker, member("10.0.0.2@1#77")},
		"seems to run a cron scheduler":          {jobAndScheduler, section(inventory.GateSection, `{}`)},
		"links gocron":                           {worker, section(inventory.LibrariesSection, `{"schedulers": ["gocron"]}`)},
	} {
		s := newShop()
		for _, change := range changes {
			change(s)
		}
		got := Find(s.Input)
		lines, stock := got.Lines(), got.Services[1]
		if len(got.Gaps) > 0 || !strings.Contains(lines[2].String(), want) || (stock.Unknown.String() == "") != (want == "") || stock.IsExamined == strings.Contains(want, "searched") {
			t.Errorf("got %+v, want no gap and %q", got, want)
		}
		if got, want := lines[1].String(), "order: serves grpc; calls stock; sends to orders"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLibrariesWithoutAWorkerAreNamed(t *testing.T) {
	libraries, _ := inventory.FindLibraries(&debug.BuildInfo{Deps: []*debug.Module{
		{Path: "github.com/robfig/cron/v3"}, {Path: "github.com/hibiken/asynq"}, {Path: "github.com/gocraft/workshop"},
	}})
	both := []string{"github.com/hibiken/asynq", "github.com/robfig/cron"}
	for groups, want := range map[string][]string{``: both, `"stock": {}`: both, `"worker:prices": {"broadcast": true}`: both[:1], `"worker:mail": {}`: nil} {
		s := newShop()
		set(s.stock, inventory.Section, json.RawMessage(`{"groups": {`+groups+`}}`))
		set(s.stock, inventory.LibrariesSection, libraries)
		if got := append(Find(s.Input).Gaps, Gap{})[0].Names; !slices.Equal(got, want) {
			t.Errorf("with {%s}: got %q, want %q", groups, got, want)
		}
	}
}

func TestListOfControlledWorkIsWhole(t *testing.T) {
	s := newShop()
	topics := strings.Fields("a b c d e f g h")
	fact(order, census.SentTopics, topics...)(s)
	if got, want := Find(s.Input).Services[0].Controlled.String(), "sends to "+strings.Join(topics, ", "); !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}
