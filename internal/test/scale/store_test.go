package scale

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// company is a backend whose processes follow the rules of "train" at once. Its other channel has the service
// "billing". It refuses large documents, as Nacos does with its capacity check on.
type company struct {
	*store.Memory
	reports     []sdk.Report
	unreadable  string
	readTime    time.Duration
	billedReads int // reads that have included billing
}

func newCompany(t *testing.T, orders int) *company {
	c := &company{Memory: store.NewMemory()}
	for name, service := range map[string]string{channel: "order", "other": "billing"} {
		if _, err := store.New(c).Create(t.Context(), name, []string{service}); err != nil {
			t.Fatal(err)
		}
	}
	c.add("order", orders, "{}")
	c.add("billing", 400, "{}")
	return c
}

func (c *company) add(service string, n int, section string) {
	r := rand.New(rand.NewPCG(uint64(len(c.reports)), 52))
	for i := range n {
		id := sdk.Identity{Service: service, Color: sdk.Colors[i%2], PID: 1, Start: time.Now(), Boot: fmt.Sprintf("%012x", r.Uint64()>>16), Host: fmt.Sprintf("%s-%x", service, r.Uint64())}
		c.reports = append(c.reports, sdk.Report{Identity: id, SDK: "0.10.0", Sections: map[string][]json.RawMessage{inventory.Section: {json.RawMessage(section)}}})
	}
}

func (c *company) Publish(ctx context.Context, dataID, content, old string) error {
	if len(content) > 100_000 {
		return fmt.Errorf("%s has %d bytes: %w", dataID, len(content), sdk.ErrPermanent)
	}
	return c.Memory.Publish(ctx, dataID, content, old)
}

func (c *company) Agents(ctx context.Context) (reports []sdk.Report, err error) {
	if !pause.For(ctx, c.readTime) {
		return nil, ctx.Err()
	}
	if isWanted := reportread.Selection(ctx); isWanted == nil || isWanted("billing") {
		c.billedReads++
	}
	doc, err := store.New(c.Memory).Document(ctx, channel)
	for _, r := range c.reports {
		r.Seq, r.Channels = doc.Revision, []sdk.ChannelReport{{Channel: channel, Revision: doc.Revision, Converged: doc.Revision, Hash: doc.Hash, Undecided: 1}}
		if r.Identity.Service != c.unreadable {
			reports = append(reports, r)
		} else {
			err = &reportread.ServiceError{Service: c.unreadable, Err: errors.New(c.unreadable + " is too large")}
		}
	}
	return reports, err
}

// afterActivation runs a test in a release by hand. Each call of store.New stands for another command.
func afterActivation(t *testing.T, orders int, unreadable string, test func(t *testing.T, c *company, doc store.Doc)) {
	synctest.Test(t, func(t *testing.T) {
		c := newCompany(t, orders)
		c.unreadable, c.billedReads = unreadable, 0
		doc, err := store.New(c).Activate(t.Context(), channel, sdk.Release{Stable: sdk.Green})
		if err != nil {
			t.Fatal(err)
		}
		test(t, c, doc)
	})
}

func TestChannelPaysForItselfAndItsCallers(t *testing.T) {
	afterActivation(t, 4, "", func(t *testing.T, c *company, doc store.Doc) {
		_, err := store.New(c).Share(t.Context(), channel, sdk.Both(2))
		if err != nil || c.billedReads != 1 || time.Duration(doc.Release.Jitter) > time.Millisecond {
			t.Errorf("got %d reads of billing, a delay of %s, %v; want one read and no delay", c.billedReads, doc.Release.Jitter, err)
		}
		c.add("billing", 1, `{"references":["order"]}`)
		if cert, err := store.New(c).Close(t.Context(), channel, sdk.Blue); err != nil || len(cert.Roster) != len(c.reports) {
			t.Errorf("got %v, want a certificate that covers the new caller", err)
		}
	})
}

func TestUnreadableServices(t *testing.T) {
	afterActivation(t, 4, "billing", func(t *testing.T, c *company, _ store.Doc) {
		c.unreadable = "order"
		st, err := store.New(c).Status(t.Context(), channel)
		if err != nil || len(st.Holds) != 1 || st.Holds[0].Kind != "unreadable" {
			t.Errorf("got the blockers %v, %v; want only unreadable", st.Holds, err)
		}
		c.unreadable = "billing"
		if doc, err := store.New(c).Finish(t.Context(), channel); err != nil || doc.Reporting != nil {
			t.Errorf("finish: got %v and the document %s", err, doc.Text)
		}
		if _, err := store.New(c).WaitConverged(t.Context(), channel, 0); err != nil {
			t.Errorf("wait for the idle channel: %v", err)
		}
	})
}

func TestLargeRosterAndCertificateForgetNoProcess(t *testing.T) {
	size := soak.Pick(1600, 5000)
	afterActivation(t, size/2, "", func(t *testing.T, c *company, _ store.Doc) {
		c.add("order", size/2, "{}") // the roster gets more pages
		if _, err := store.New(c).Close(t.Context(), channel, sdk.Blue); err != nil {
			t.Fatal(err)
		}
		if cert, err := store.New(c).Certificate(t.Context(), channel, sdk.Blue); err != nil || cert == nil || !cert.Drained || len(cert.Roster) != size {
			t.Fatalf("got %v, want a certificate of %d processes", err, size)
		}
		c.reports = nil
		if missing, err := store.New(c).Missing(t.Context(), channel); err != nil || len(missing) != size/2 {
			t.Errorf("got %d missing processes, %v; want the %d green ones", len(missing), err, size/2)
		}
		c.Put(catalog.Certificate+channel+".blue:1", "of another writer")
		if cert, err := store.New(c).Certificate(t.Context(), channel, sdk.Blue); cert != nil || err != nil {
			t.Errorf("got a certificate: %t, %v; want none after a page was replaced", cert != nil, err)
		}
	})
}

func TestAbortDoesNotWaitForSlowReports(t *testing.T) {
	afterActivation(t, 300, "", func(t *testing.T, c *company, _ store.Doc) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		c.reports = slices.DeleteFunc(c.reports, func(r sdk.Report) bool { return r.Identity.Color == sdk.Blue })
		if _, err := store.New(c).Abort(ctx, channel, sdk.Green, false); err == nil || !strings.Contains(err.Error(), "blue cannot take all traffic") {
			t.Errorf("got %v, want a refusal, because blue is down", err)
		}
		publishErr := errors.New("nothing was published")
		c.readTime = time.Minute
		_, _ = store.New(c, store.WithObserver(func(e store.Event) {
			if p, ok := e.(store.Published); ok && p.Share.Blue == 0 {
				publishErr = ctx.Err()
			}
		})).Abort(ctx, channel, sdk.Blue, false)
		if publishErr != nil {
			t.Errorf("got %v, want a publish within 2 s", publishErr)
		}
	})
}
