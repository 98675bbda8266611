package nacos

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLargeServiceIsReadInShards(t *testing.T) {
	srv, ctx := devstack.RunT(t), testContext(t)
	send := func(n *Nacos, service, boot string, size int) {
		t.Helper()
		r := sdk.Report{Identity: sdk.Identity{Service: service, Boot: boot}, Channels: []sdk.ChannelReport{{Outcomes: strings.Repeat("x", size)}}}
		if err := n.Report(ctx, r); err != nil {
			t.Fatal(err)
		}
	}
	boot, writer, reader := "", open(t, testConfig(t, srv)), open(t, testConfig(t, srv))
	for i := 0; boot == "" || shardOf(boot) != shardName(0); i++ {
		boot = strconv.Itoa(i)
	}
	send(writer, "order", boot, 40_000)
	send(writer, "billing", "billing-1", 0)
	send(reader, "order", "order-2", 0)
	var wholeLists atomic.Int64
	srv.Control("ServiceQueryRequest", func(r devstack.Request) (bool, error) {
		if bytes.Contains(r.Body, []byte("billing")) {
			return false, devstack.ErrForbidden
		}
		if bytes.Contains(r.Body, []byte(`"cluster":""`)) {
			wholeLists.Add(1)
		}
		return false, nil
	})
	reports, err := reader.Agents(reportread.WithSelection(ctx, func(service string) bool { return service == "order" }))
	if len(reports) != 2 || err != nil || wholeLists.Load() != 0 {
		t.Fatalf("got %d reports from %d whole lists, %v; want 2 from shards", len(reports), wholeLists.Load(), err)
	}
	send(writer, "order", boot, 0)
	if reports, err = reader.Agents(ctx); len(reports) != 2 || !slices.Equal(reportread.Services(err), []string{"billing"}) {
		t.Fatalf("got %d reports, %v; want 2, and billing as unreadable", len(reports), err)
	}
	client, _ := reader.reportReader.GetIfReady()
	list, before := reader.reportLists.update(client, []string{AgentPrefix + "order"})[0], wholeLists.Load()
	if shared, err := list.read(ctx, sdk.Group, time.Time{}); err != nil || shared.instances != 2 || wholeLists.Load() != before {
		t.Errorf("got %+v, %v; want the last read, with one instance for each small report", shared, err)
	}
}

func TestCommonErrorNamesWhatNoMemberHas(t *testing.T) {
	down := errors.New("down")
	a, b := &reportread.ServiceError{Service: "a", Err: down}, &reportread.ServiceError{Service: "b", Err: down}
	if got := commonError([]error{down, errors.Join(a, b), b}); !slices.Equal(reportread.Services(got), []string{"b"}) {
		t.Errorf("got %v, want only b", reportread.Services(got))
	}
	if got := commonError([]error{a, b}); got != nil {
		t.Errorf("got %v, want no error", got)
	}
	if got := commonError([]error{down, down}); !errors.Is(got, down) {
		t.Errorf("got %v, want %v", got, down)
	}
}
