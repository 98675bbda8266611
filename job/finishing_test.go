package job

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

type sourceWithPeers struct {
	*sdk.MemorySource
	peers []sdk.Report
}

func (s sourceWithPeers) Peers(context.Context, string) ([]sdk.Report, error) { return s.peers, nil }

func peerWith(color sdk.Color, version, program string) sdk.Report {
	return sdk.Report{
		Identity: sdk.Identity{Service: "order", Color: color, Version: version, Boot: color.String()},
		Sections: map[string][]json.RawMessage{inventory.ProgramSection: {json.RawMessage(`"` + program + `"`)}},
	}
}

func TestSameCode(t *testing.T) {
	for name, c := range map[string]struct {
		own    sdk.Report
		others []sdk.Report
		want   bool
	}{
		"one version":                   {peerWith(sdk.Blue, "1", ""), []sdk.Report{peerWith(sdk.Green, "1", "")}, true},
		"one version on two platforms":  {peerWith(sdk.Blue, "1", "arm a"), []sdk.Report{peerWith(sdk.Green, "1", "amd b")}, true},
		"one program without a version": {peerWith(sdk.Blue, "", "arm a"), []sdk.Report{peerWith(sdk.Green, "", "arm a")}, true},
		"one version, two programs":     {peerWith(sdk.Blue, "latest", "arm a"), []sdk.Report{peerWith(sdk.Green, "latest", "arm b")}, false},
		"two versions":                  {peerWith(sdk.Blue, "2", ""), []sdk.Report{peerWith(sdk.Green, "2", ""), peerWith(sdk.Green, "1", "")}, false},
		"nothing is known":              {peerWith(sdk.Blue, "", ""), []sdk.Report{peerWith(sdk.Green, "", "")}, false},
		"no other colour":               {peerWith(sdk.Blue, "1", ""), nil, false},
	} {
		if got := hasSameCode(c.own.Identity, append(c.others, c.own)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAbortLetsTheRunOfAnUnchangedServiceFinish(t *testing.T) {
	const runTime, limit, zeroAfter = time.Hour, 30 * time.Second, 10 * time.Minute
	for name, c := range map[string]struct {
		greenVersion, pins  string
		isWaived, meetsZero bool
		cutAfter            time.Duration // 0: the runs finish
	}{
		"the same version":           {greenVersion: "1"},
		"pins of an earlier release": {greenVersion: "1", pins: "releases: [r0]"},
		"another version":            {greenVersion: "0", cutAfter: limit},
		"a configuration release":    {greenVersion: "1", pins: "releases: [r1]", cutAfter: limit},
		"a rollback of both colours": {greenVersion: "1", isWaived: true, cutAfter: limit},
		"zero after the abort":       {greenVersion: "1", meetsZero: true, cutAfter: zeroAfter},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, own := newTestService(t), peerWith(sdk.Blue, "1", "")
				w.source.Put(catalog.Pins+"shop", c.pins)
				client := sdktest.NewClient(t, own.Identity, sourceWithPeers{w.source, []sdk.Report{own, peerWith(sdk.Green, c.greenVersion, "")}})
				causes := make(chan error, 2)
				run := func(ctx context.Context) error {
					select {
					case <-ctx.Done():
					case <-time.After(runTime):
					}
					causes <- context.Cause(ctx)
					return context.Cause(ctx)
				}
				_, err := New(tracing.New(client), "settle", Cron("1 * * * *"), 1, func(ctx context.Context, _ Shard) error { return run(ctx) }, WithCoordinator(w.sharedCoordinator))
				if err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				go NewGate(tracing.New(client), "report").Func(run)()
				time.Sleep(2 * time.Minute)

				ch, began := w.channel(sdk.Registered, sdk.Full), time.Now()
				ch.Release.ID, ch.Drains.Blue = "r1", sdk.Drain{Since: began, Deadline: began.Add(limit)}
				if c.isWaived {
					ch.Waived = new(sdk.Both([]string{"order"}))
				}
				publish := func() {
					text, err := ch.Document()
					if err != nil {
						t.Fatal(err)
					}
					w.source.Put(sdk.ChannelDataID("shop"), text)
					synctest.Wait()
				}
				publish()
				for _, work := range client.State().Channels[0].Work {
					if want := c.cutAfter != limit; (work.State == wiretext.JobFinishing) != want {
						t.Errorf("job %s has the state %s; want it to finish: %t", work.Name, work.State, want)
					}
				}
				if c.meetsZero {
					time.Sleep(zeroAfter)
					ch.Revision, ch.Zero = ch.Revision+1, &sdk.Zero{Color: sdk.Blue, By: "test", At: time.Now()}
					publish()
				}
				for range 2 {
					if err := <-causes; errors.Is(err, sdk.ErrWithdrawn) != (c.cutAfter > 0) || err != nil && time.Since(began) != c.cutAfter {
						t.Errorf("a run ends with %v after %v, want a cut after %v", err, time.Since(began), c.cutAfter)
					}
				}
				time.Sleep(time.Second)
				if o, err := NewAdmin(w.sharedCoordinator, "order").Job(t.Context(), "settle"); err != nil || o.Items[0].Claim.Cut != (c.cutAfter > 0) {
					t.Errorf("got %+v and the error %v, want a record only of a cut", o, err)
				}
			})
		})
	}
}

func TestOnlyARunOfTheBaselineEndsTheRecordOfACut(t *testing.T) {
	cut, now := Claim{Token: 1, Running: true}.withRunEnded(true), time.Now()
	for lane, want := range map[string]bool{"": false, "f-1": true} {
		if got := cut.withStart(triggerTime{now, lane}, Member{}, now).withRunEnded(false).Cut; got != want {
			t.Errorf("after a run in the lane %q: got %t, want %t", lane, got, want)
		}
	}
}
