package stories

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// change is a release of real handlers under the default gate. good_changes_code_test.go has the handlers and the users.
type change struct {
	name string
	// before has the code that differs from [usualCode]. after has that of the services that the release changes.
	before, after world.Handlers
	visit         func(*http.Client)
	// isEntry means that there is no gateway: order gets the requests, and passes them to its other colour.
	isEntry, isHTTP2 bool
	// The clients must really leave or fail, or else the row shows less than it says.
	hasLeaving, hasFailures bool
}

func order(h http.HandlerFunc) world.Handlers { return world.Handlers{Order: h} }

// goodChanges lists changes that teams ship. Each rule of the gate must let all of them pass.
var goodChanges = []change{
	// Files and ranges.
	{name: "ServeContent replaces a copy", before: order(copyFilm), after: order(serveFilm), visit: watch, hasLeaving: true},
	{name: "ServeContent in an entry", before: order(copyFilm), after: order(serveFilm), visit: watch, isEntry: true, hasLeaving: true},
	{name: "ServeContent over HTTP2", before: order(copyFilm), after: order(serveFilm), visit: watch, isEntry: true, isHTTP2: true, hasLeaving: true},
	{name: "a framework wraps the writer", before: order(serveFilm), after: order(inFramework(serveFilm)), visit: watch, isEntry: true, hasLeaving: true},
	{name: "ranges for players that seek", before: order(copyFilm), after: order(serveFilm), visit: seek, hasLeaving: true},
	{
		name: "a film on a disk that sometimes fails", before: order(sometimes(2, breakFilm, serveFilm)), after: order(sometimes(2, breakFilm, inFramework(serveFilm))),
		visit: watch, isEntry: true, hasLeaving: true, hasFailures: true,
	},
	{
		name: "ReverseProxy replaces a copy of files", before: world.Handlers{Order: http.HandlerFunc(copyFromStock), Stock: http.HandlerFunc(serveFilm)},
		after: order(proxyToStock), visit: watch, isEntry: true, hasLeaving: true,
	},

	// Compression.
	{name: "a compressed page", before: order(sometimes(2, fail, page(20<<10))), after: order(sometimes(2, fail, compress(page(20<<10)))), visit: read, hasFailures: true},
	{name: "a compressed download", before: order(serveFilm), after: order(compress(serveFilm)), visit: watch, hasLeaving: true},
	{name: "files that are compressed in advance", before: order(compress(serveFilm)), after: order(serveFilm), visit: watch, hasLeaving: true},

	// Caches.
	{name: "a cache for most calls", before: order(callStock(1)), after: order(sometimes(75, page(100), callStock(1))), visit: read},
	{name: "an ETag for the cache of browsers", before: order(page(20 << 10)), after: order(withETag(page(20 << 10))), visit: revisit},
	{name: "a cache outruns an optional call", before: order(withOptional(world.Pay, 200*ms)), after: order(withOptional(world.Pay, 10*ms)), visit: read, isEntry: true},

	// Calls.
	{name: "one call replaces five", before: order(callStock(5)), after: order(callStock(1)), visit: leaveAfter(10, 15*ms), hasLeaving: true},
	{
		name: "parallel calls", before: world.Handlers{Order: http.HandlerFunc(callInTurn), Stock: sometimes(3, fail, page(100))},
		after: order(callInParallel), visit: read, hasFailures: true,
	},
	{
		name: "a retry", before: world.Handlers{Order: callStock(1), Stock: sometimes(5, failAtOnce, page(100))},
		after: order(retryStock), visit: read, hasFailures: true,
	},
	{
		name: "a hedged call", before: world.Handlers{Order: callStock(1), Stock: sometimes(10, delay(500*ms, page(100)), page(100))},
		after: order(hedgeStock), visit: read,
	},

	// Speed.
	{
		name: "a faster handler", before: order(sometimes(1, crash, delay(100*ms, page(100)))), after: order(sometimes(1, crash, page(100))),
		visit: leaveAfter(10, 50*ms), isEntry: true, hasLeaving: true, hasFailures: true,
	},
	{
		name: "a faster service behind it", before: world.Handlers{Order: callStock(1), Stock: delay(100*ms, page(100))},
		after: world.Handlers{Stock: page(100)}, visit: leaveAfter(10, 50*ms), hasLeaving: true,
	},
	{name: "faster code cancels an optional call", before: order(withOptional(world.Pay, 200*ms)), after: order(withOptional(world.Pay, 100*ms)), visit: read},
	{
		name: "the same while clients leave", before: order(withOptional(world.Pay, 200*ms)), after: order(withOptional(world.Pay, 80*ms)),
		visit: leaveAfter(10, 20*ms), hasLeaving: true,
	},
	{
		name:   "the optional service answers a cancellation with 500",
		before: world.Handlers{Order: withOptional(getStock, 200*ms), Stock: http.HandlerFunc(failIfCanceled)}, after: order(withOptional(getStock, 80*ms)), visit: read,
	},

	// Pages and streams.
	{name: "a larger page", before: order(page(2 << 10)), after: order(withLength(600 << 10)), visit: glance, hasLeaving: true},
	{
		name: "a page that begins before its calls end", before: world.Handlers{Order: callStock(1), Stock: delay(100*ms, page(100))},
		after: world.Handlers{Order: http.HandlerFunc(streamStock), Stock: delay(80*ms, page(100))}, visit: glance, isEntry: true, hasLeaving: true,
	},
	{name: "a list becomes a stream", before: order(sometimes(2, fail, delay(200*ms, withLength(20<<10)))), after: order(sometimes(2, fail, stream(10))), visit: glance, hasLeaving: true, hasFailures: true},
	{
		name: "ReverseProxy replaces a copy of events", before: world.Handlers{Order: http.HandlerFunc(copyFromStock), Stock: stream(20)},
		after: order(proxyToStock), visit: glance, hasLeaving: true,
	},
}

// badChanges shows that the same set-up stops bad code. The key matches the reason.
var badChanges = map[string]change{
	`order.* failed on blue`: {name: "errors", before: order(copyFilm), after: order(sometimes(10, fail, serveFilm)), visit: watch, hasLeaving: true, hasFailures: true},
	`order.* requests failed on blue`: {
		name: "files break off", before: order(serveFilm), after: order(sometimes(10, breakFilm, serveFilm)), visit: watch, isEntry: true, hasLeaving: true, hasFailures: true,
	},
	`order.* took .* or longer`: {name: "files stall", before: order(serveFilm), after: order(stallFilm), visit: leaveAfter(100, time.Second), hasLeaving: true},
	`clients of .* left|callers cancelled`: {
		name: "a call to old code hangs", before: world.Handlers{Order: callStock(1), Stock: http.HandlerFunc(hangForAll)},
		after: order(sometimes(10, askForAll, callStock(1))), visit: leaveAfter(100, time.Second), hasLeaving: true,
	},
	`stock: callers cancelled`: {
		name: "an optional service hangs", before: order(withOptional(getStock, 200*ms)),
		after: world.Handlers{Stock: sometimes(10, delay(time.Second, page(100)), page(100))}, visit: read,
	},
}

// release runs the change, and compares the metric with the ledger of the clients.
func (c change) release(t *testing.T) world.Result {
	t.Helper()
	s := parse(t, "services=3 processes=1 rate=20 unattended=true")
	s.Plan = "ramp: {steps: [50], hold: 3m}" // slowness convicts only after the warm-up
	old := world.Handlers{Order: c.before.Order, Stock: cmp.Or(c.before.Stock, usualCode.Stock), Pay: usualCode.Pay}
	s.Application = &world.Application{Old: old, New: c.after, Visit: c.visit, IsHTTP2: c.isHTTP2}
	if c.isEntry {
		s.Entry = "inside"
	}
	r := tell(t, s, 1)
	t.Logf("%+v", r.Audit)
	if a := r.Audit; a.Metric != a.Failed {
		t.Errorf("bluegreen.requests.failed is %d, but %d clients have failed", a.Metric, a.Failed)
	}
	if a := r.Audit; a.Whole == 0 || (a.Left > 0) != c.hasLeaving || (a.Failed > 0) != c.hasFailures {
		t.Errorf("got %+v, want clients that leave: %t, and that fail: %t", a, c.hasLeaving, c.hasFailures)
	}
	return r
}

func TestGoodChanges(t *testing.T) {
	for _, c := range goodChanges {
		t.Run(c.name, func(t *testing.T) {
			r := c.release(t)
			if got := r.Record.State; got.Status != record.Completed {
				t.Fatalf("got %s: %s; want a release that completes without a question", got.StatusText(), got.Why)
			}
			if !slices.ContainsFunc(r.Record.Log, func(c record.Change) bool { return c.HealthState == verdict.Healthy }) {
				t.Error("the gate has never found the new code healthy")
			}
			if alarm := falseAlarm.FindString(r.Journal); alarm != "" {
				t.Errorf("the release has reacted to harm: %s", strings.TrimSpace(alarm))
			}
		})
	}
}

var falseAlarm = regexp.MustCompile(`.*(worse than before|brake).*`)

func TestBadChanges(t *testing.T) {
	for reason, c := range badChanges {
		t.Run(c.name, func(t *testing.T) {
			if got := c.release(t).Record.State; got.Status != record.Aborted || !regexp.MustCompile(reason).MatchString(got.Why) {
				t.Errorf("got %s: %s; want an abort for %q", got.StatusText(), got.Why, reason)
			}
		})
	}
}
