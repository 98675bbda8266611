// Package rulestest publishes traffic rules to any Nacos for tests, without the waits that make
// changes by control safe.
package rulestest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Open connects to the rules in a group of the Nacos at addr until the test ends.
func Open(t testing.TB, addr, group string) *nacos.Nacos {
	t.Helper()
	n, err := nacos.Open(nacos.Config{Address: addr, Group: group, Username: login.User, Password: login.Password, CacheDir: tempdir.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = n.Close(ctx)
	})
	return n
}

// Rules publishes channels. The random delay of registry writes is switched off.
type Rules struct {
	t             testing.TB
	nacos         *nacos.Nacos
	index         sdk.Index
	lastPublished map[string]string // last published documents, because a read directly after a publish may be outdated
}

// New returns the rules of a group to which no other program writes. It does not publish anything
// yet.
func New(t testing.TB, addr, group string) *Rules {
	t.Helper()
	zero := sdk.Duration(0)
	r := &Rules{
		t: t, nacos: Open(t, addr, group), lastPublished: map[string]string{},
		index: sdk.Index{APIVersion: sdk.APIVersion, Channels: map[string]int64{}},
	}
	r.index.Settings.JitterMax = &zero
	return r
}

// Active returns a channel with one service and an active release.
func Active(name, service string, share sdk.PerColor[int], stage sdk.PerColor[sdk.Stage]) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: name, State: sdk.Active, Services: []string{service},
		Share: share, Stage: stage, WhenEmpty: sdk.UseOther,
	}
}

// Publish writes a channel with its next revision, and updates the index.
func (r *Rules) Publish(ch *sdk.Channel) {
	r.t.Helper()
	ch = ch.Clone()
	ch.Revision = r.index.Channels[ch.Name] + 1
	r.publishDocument(sdk.ChannelDataID(ch.Name), ch)
	r.index.Channels[ch.Name] = ch.Revision
	r.index.Revision++
	r.publishDocument(catalog.Index, &r.index)
}

func (r *Rules) publishDocument(dataID string, d interface{ Document() (string, error) }) {
	r.t.Helper()
	doc, err := d.Document()
	if err != nil {
		r.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	// A server on a busy machine may not respond in time. No other program writes to the group, so
	// a failed publish can be repeated, unless its document has been written.
	for {
		err := r.nacos.Publish(ctx, dataID, doc, r.lastPublished[dataID])
		if err != nil {
			if now, loadErr := r.nacos.Load(ctx, dataID); loadErr == nil && now == doc {
				err = nil
			}
		}
		if err == nil {
			break
		}
		if errors.Is(err, sdk.ErrConflict) || errors.Is(err, sdk.ErrPermanent) || ctx.Err() != nil {
			r.t.Fatalf("publish %s: %v", dataID, err)
		}
		<-time.After(100 * time.Millisecond) // the server may also refuse immediately
	}
	r.lastPublished[dataID] = doc
}

// AwaitProvider waits until Nacos knows the application that provides an interface. Otherwise,
// callers without the SDK in application mode may not find the provider for minutes: dubbo-go 3.3.3
// reads this document once and then waits for a push.
func AwaitProvider(t testing.TB, addr, iface string) {
	t.Helper()
	n := Open(t, addr, "mapping")
	eventually.True(t, "the application of "+iface+" is known", func() bool {
		text, err := n.Load(t.Context(), iface)
		return err == nil && text != ""
	})
}
