package sdk

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// sourceWithLocation is a source with a location.
type sourceWithLocation struct{ *countingSource }

func (sourceWithLocation) Location() string { return "there:8848" }

// Source errors are logged when they change, not at each retry, with the error and the location.
// Links returns them too.
func TestSourceOutageIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel())
		w.source.SetError(errDown)
		c, err := NewClient(blueOrderIdentity, sourceWithLocation{w.source}, w.options()...)
		if err != nil {
			t.Fatal(err)
		}
		w.client = c
		defer w.stop()
		found := func(text string, want int) {
			t.Helper()
			synctest.Wait()
			if got := w.log.count(text); got != want {
				t.Errorf("said %q %d times, want %d", text, got, want)
			}
		}
		began := time.Now()
		time.Sleep(time.Hour)
		found("the rules cannot be read", 1)
		found("location=there:8848 error=\"source is down\"", 1)
		if l := c.Links().Source; l.Location != "there:8848" || !errors.Is(l.Err, errDown) || l.Since.Sub(began) > time.Second {
			t.Errorf("source %+v, want down since the start", l)
		}
		w.source.SetError(errors.New("another reason"))
		time.Sleep(time.Minute)
		w.source.SetError(errDown) // this error was already logged in this outage
		time.Sleep(time.Minute)
		found("the rules cannot be read", 2)
		found("another reason", 1)

		w.source.SetError(nil)
		time.Sleep(time.Minute)
		found("the rules can be read again", 1)
		if l := c.Links().Source; l.Err != nil || !l.Since.IsZero() || l.Location != "there:8848" {
			t.Errorf("source %+v, want it well", l)
		}
		w.source.SetError(errDown)
		time.Sleep(time.Hour)
		found("the rules cannot be read", 3) // a new outage logs the error again
	})
}

// An unreadable channel also counts as an outage. The log names the channel.
func TestUnreadableChannelIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel())
		w.source.set(func() { w.source.failingDataIDs[ChannelDataID("shop")] = true })
		c := w.start()
		defer w.stop()
		time.Sleep(time.Hour)
		if l := c.Links().Source; l.Err == nil || l.Err.Error() != "bluegreen.channel.shop: refused" {
			t.Errorf("source %+v, want the channel's error", l)
		}
		if got := w.log.count("the rules cannot be read"); got != 1 {
			t.Errorf("said %d times, want once", got)
		}
		w.source.set(func() { w.source.failingDataIDs = map[string]bool{} })
		time.Sleep(time.Minute)
		if l := c.Links().Source; l.Err != nil {
			t.Errorf("source %+v, want it well", l)
		}
	})
}

// A source without an index is a sign of a wrong namespace.
func TestMissingIndexIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t)
		w.source.Put(catalog.Index, "")
		c := w.start()
		defer w.stop()
		time.Sleep(time.Hour)
		if !c.Links().Empty || w.log.count("has no index document") != 1 {
			t.Errorf("empty %t, said %d times, want it once", c.Links().Empty, w.log.count("has no index document"))
		}
		w.publish(channel())
		w.wantRevision(1)
		if c.Links().Empty {
			t.Error("empty, though an index was published")
		}
	})
}

func TestWatchErrorIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel())
		w.source.set(func() { w.source.watchFails = true })
		w.start()
		defer w.stop()
		time.Sleep(time.Hour)
		if got := w.log.count("cannot watch"); got != 2 {
			t.Errorf("said %d times, want once for each document", got)
		}
	})
}

// brokenReporter fails with err.
type brokenReporter struct {
	mu  sync.Mutex
	err error
}

func (r *brokenReporter) Report(context.Context, Report) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}
func (r *brokenReporter) Close(context.Context) error { return nil }
func (r *brokenReporter) Location() string            { return "reports:1" }
func (r *brokenReporter) set(err error)               { r.mu.Lock(); defer r.mu.Unlock(); r.err = err }

func TestReportOutageIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel())
		reporter := &brokenReporter{err: errDown}
		c := w.start(WithReporter(reporter))
		defer w.stop()
		time.Sleep(time.Hour)
		if l := c.Links().Reporter; !errors.Is(l.Err, errDown) || l.Location != "reports:1" || w.log.count("agent report failed") != 1 {
			t.Errorf("reporter %+v, said %d times, want its error once", l, w.log.count("agent report failed"))
		}
		reporter.set(nil)
		time.Sleep(time.Minute)
		if l := c.Links().Reporter; l.Err != nil || w.log.count("agent reports have recovered") != 1 {
			t.Errorf("reporter %+v, want it well, and said", l)
		}
	})
}
