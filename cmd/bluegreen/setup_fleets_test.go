package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// faultyFleets has a fleet for each code of the list of checks. The channel checkout has the services order and payment.
var faultyFleets = map[string]faultyFleet{
	"cannot-deploy":      {plan: "deploy: {command: ./deploi.sh}"},
	"missing-variable":   {plan: "notify: [{urlFromEnv: BLUE_GREEN_TEST_UNSET}]"},
	"unfit-services":     {plan: "remove: [stock]"},
	"unknown-name":       {plan: "replicas: {stock: 2}"},
	"endless-deployment": {plan: "deploy: {manual: true, warm: 2m, timeout: 1m}"},
	"overload":           {plant: func(f *testFleet) { f.start("order", sdk.Blue, "v1") }},

	"nacos-ability":   {plant: func(f *testFleet) { f.lacksAbility = errors.New("Nacos lacks compare-and-set") }},
	"nacos-admin-api": {plant: func(f *testFleet) { f.adminRefusal = errors.New("status 403") }},
	"lost-revision": {plant: func(f *testFleet) {
		dump := f.document()
		f.mustRun("activate checkout")
		f.mustRun("finish checkout")
		f.backend.Put(sdk.ChannelDataID("checkout"), dump)
	}},
	"no-index":         {plant: func(f *testFleet) { f.backend.Put(catalog.Index, "") }},
	"invalid-document": {plant: func(f *testFleet) { f.backend.Put(sdk.ChannelDataID("checkout"), "share: many") }},
	"edited-document":  {plant: func(f *testFleet) { f.backend.Put(sdk.ChannelDataID("checkout"), f.document()+"# edited\n") }},
	"unknown-field": {plant: func(f *testFleet) {
		index, _ := f.backend.Load(f.t.Context(), catalog.Index) // the memory has no errors
		f.backend.Put(catalog.Index, index+"later: 1\n")
		f.mustRun("repair checkout") // processes follow only a new revision
	}},
	"unfit-gray-rules": {plant: func(f *testFleet) {
		f.mustRun("list put staff " + writeTempFile(f.t, "ids", "ann\n") + " --owner sales --expires 2030-01-01")
		f.mustRun("gray set checkout " + writeTempFile(f.t, "gray.yaml", grayRules))
		f.backend.Put("bluegreen.list.staff", "")
	}},
	"unread-document": {plant: func(f *testFleet) { f.backend.Put(catalog.History+"checkout", "{") }},
	"missing-claim":   {needsRelease: true, plant: func(f *testFleet) { f.setOwner("order", "") }},
	"stale-claim":     {plant: func(f *testFleet) { f.setOwner("order", "checkout") }},
	"claimed-service": {plant: func(f *testFleet) {
		f.mustRun("channel create billing --services payment")
		f.mustRun("activate billing")
	}},
	"outdated-proxy": {plant: func(f *testFleet) {
		f.backend.Put(catalog.Hook+"checkout", "{apiVersion: bluegreen/v1, revision: 1, state: active, share: {blue: 0, green: 1}}")
	}},
	"large-reports": {plant: func(f *testFleet) { f.report("gateway", "ballast", `"`+strings.Repeat("x", 4<<20)+`"`) }},

	"unreadable-reports": {plant: func(f *testFleet) { f.unreadable = errors.New("no right") }},
	"old-sdk": {plant: func(f *testFleet) {
		f.edit("payment", func(r *sdk.Report) { r.SDK, r.FollowsReporting = "", false })
	}},
	"unsupported-sdk": {plant: func(f *testFleet) {
		f.edit("payment", func(r *sdk.Report) { r.SDK, r.FollowsReporting = "", true })
	}},
	"unknown-neighbour": {plant: func(f *testFleet) {
		f.start("stock", sdk.Neutral, "v1")
		f.report("order", inventory.Section, `{"references":["stock"]}`)
		f.edit("stock", func(r *sdk.Report) { r.SDK = "0.10.0" })
	}},
	"too-few-processes":   {blocker: "payment/green short", plant: func(f *testFleet) { f.Stop("boot3") }},
	"uncoloured-new-code": {needsRelease: true, plant: func(f *testFleet) { f.start("order", sdk.Neutral, "v2") }},
	"uncoloured":          {plant: func(f *testFleet) { f.start("order", sdk.Neutral, "v1") }},
	"colour-down":         {needsRelease: true, blocker: "payment/green down", plant: func(f *testFleet) { f.Stop("boot3") }},
	"colour-unlisted": {needsRelease: true, blocker: "payment/green unlisted", plant: func(f *testFleet) {
		f.Stop("boot3")
		f.report("gateway", presence.Section, `["payment/green"]`)
	}},
	"colour-bypassed": {needsRelease: true, needsShare: true, blocker: "payment/green bypassed", plan: "ramp: {steps: [5, 10], hold: 1s}", plant: func(f *testFleet) {
		f.edit("gateway", func(r *sdk.Report) {
			slot := outcome.SlotOf(time.Now())
			calls := outcome.Stream{
				Kind: outcome.Attempt, Color: outcome.Color(sdk.Blue), Name: "payment",
				Intervals: []outcome.Interval{{From: slot, To: slot + 1, Ended: 70}},
			}
			h := outcome.History{CompleteUntil: time.Now(), Streams: []outcome.Stream{calls}}
			r.Channels[0].Blind, r.Channels[0].Outcomes = []sdk.Blocker{wiretext.NoInstance.New("payment/green")}, h.Text()
		})
	}},
	"wrong-version": {needsRelease: true, blocker: `outdated has version "v9"`, plant: func(f *testFleet) { f.start("order", sdk.Green, "v9") }},
	"mixed-versions": {needsRelease: true, plant: func(f *testFleet) {
		f.edit("order/green", func(r *sdk.Report) { // after the last share, whose check would find the version too
			if doc, _ := sdk.ParseChannel(f.document()); r.Identity.Version == "v2" && doc.Share.Blue > 0 && doc.Share.Green > 0 {
				r.Identity.Version = "v3"
			}
		})
	}},
	"other-rules":   {needsRelease: true, plant: func(f *testFleet) { f.edit("gateway", func(r *sdk.Report) { r.Channels[0].Hash = "other" }) }},
	"not-converged": {needsRelease: true, plant: func(f *testFleet) { f.edit("gateway", func(r *sdk.Report) { r.Channels[0].Converged = 1 }) }},
	"process-problem": {plant: func(f *testFleet) {
		f.edit("gateway", func(r *sdk.Report) { r.Problems = []message.Message{message.Text("the index is invalid")} })
	}},
	"revoked-certificate": {needsRelease: true, plant: func(f *testFleet) {
		f.edit("order/blue", func(r *sdk.Report) { r.Channels[0].Starts.Blue++ })
	}},

	"wrong-registry": {blocker: "unregistered", plant: func(f *testFleet) {
		f.instances = map[string][]store.Instance{}
		f.edit("order", func(r *sdk.Report) { r.Caps = append(slices.Clip(r.Caps), "provider") })
	}},
	"unreported-instance": {blocker: "order/blue unreported", plant: func(f *testFleet) {
		f.instances = map[string][]store.Instance{"order": {{Address: "10.0.0.1:80", Color: sdk.Blue}, {Address: "10.0.0.2:80", Color: sdk.Blue}}}
	}},
	"edited-instance": {blocker: "overrides instance 10.0.0.1:80", plant: func(f *testFleet) {
		f.report("order/blue", inventory.RecordsSection, toJSON(f.t, inventory.Records{Edited: inventory.Instance{Record: "order", Address: "10.0.0.1:80"}}))
	}},
	"unlisted-instance": {plant: func(f *testFleet) {
		f.instances = map[string][]store.Instance{"order": {{Address: "10.0.0.2:80", Color: sdk.Green}}}
		f.report("order/blue", inventory.RecordsSection, toJSON(f.t, inventory.Records{Addresses: []string{"10.0.0.1:80"}}))
	}},
	"shared-interface": {plant: func(f *testFleet) {
		f.setOwner("stock", "billing")
		f.edit("gateway", func(r *sdk.Report) { r.Shared = []string{"order,stock"} })
	}},
	"unready-guard":   {plant: func(f *testFleet) { f.guard(instancelist.Page{ForeignRules: []string{"order.condition-router"}}) }},
	"old-dubbo":       {plant: func(f *testFleet) { f.guard(instancelist.Page{OldDubbo: "2.7.23"}) }},
	"wrong-java-rule": {plant: func(f *testFleet) { f.routeJava(); f.javaRules.Put("cart.condition-router", "") }},
	"outdated-java-services": {plant: func(f *testFleet) {
		f.routeJava()
		f.mustRun("channel set checkout --services order")
	}},

	"mixed-environments": {plant: func(f *testFleet) {
		f.start("order", sdk.Green, "v1")
		f.registerIn("order", func(id sdk.Identity) bool { return id.PID == 200 })
	}},
	"ambiguous-rules": {plant: func(f *testFleet) {
		f.report("order", inventory.RulesChoiceSection, toJSON(f.t, inventory.RulesChoice{Others: []inventory.Location{{Namespace: "base"}}}))
	}},
	"rules-elsewhere": {plant: func(f *testFleet) {
		f.registerIn("order", func(sdk.Identity) bool { return false })
		f.set(func() { f.strayBoot = "stray" })
		if f.runningApply != nil { // a deployment searches only while it misses processes
			f.edit("order/blue", func(r *sdk.Report) { r.Identity.Service = "other" })
		}
	}},
	"not-listening":   {plant: func(f *testFleet) { f.report("order/green", inventory.ListenErrorSection, `"cannot listen on :20000"`) }},
	"registry-bypass": {plant: func(f *testFleet) { f.report("order/green", inventory.BypassSection, `"start the SDK first"`) }},
	"shared-address": {plant: func(f *testFleet) {
		f.report("order", inventory.RecordsSection, toJSON(f.t, inventory.Records{Addresses: []string{"172.17.0.2:20000"}}))
	}},
	"presence-unreachable": {plant: func(f *testFleet) { f.report("gateway", presence.UnreachableSection, `{"order": "10.0.0.1:4000"}`) }},
	"no-provider": {needsRelease: true, needsShare: true, blocker: `finds no provider of shop.Stock with group "staging" and version "2"`, plant: func(f *testFleet) {
		f.report("order/blue", inventory.UnresolvedSection, `[{"name": "shop.Stock:2:staging"}]`)
	}},
	"placeholder-version": {plan: `deploy: {manual: true, versions: {order: "${TAG}"}}`},
	"mixed-programs": {plant: func(f *testFleet) {
		f.start("order", sdk.Green, "v1")
		f.edit("order", func(r *sdk.Report) {
			r.Sections = map[string][]json.RawMessage{inventory.ProgramSection: {json.RawMessage(`"linux/amd64 ` + r.Identity.Boot + `"`)}}
		})
	}},
	"quartz-schedule": {plant: func(f *testFleet) { f.report("order/blue", inventory.Section, jobWithSchedule("0 0 11 ? * 5")) }},

	"unsafe-difference": {needsRelease: true, plant: func(f *testFleet) {
		f.report("order/green", inventory.Section, `{"interfaces": {"shop.Order": []}}`)
		f.report("gateway", inventory.Section, `{"references": ["shop.Order"]}`)
	}},
	"removed-method": {needsRelease: true, plant: func(f *testFleet) {
		f.report("payment/green", inventory.Section, `{"interfaces": {"shop.Payment": ["Pay", "Insure"]}}`)
		f.report("payment/blue", inventory.Section, `{"interfaces": {"shop.Payment": ["Pay"]}}`)
		f.report("order", inventory.Section, `{"references": ["shop.Payment"]}`)
	}},
	"unchecked-code":    {plant: func(f *testFleet) { f.guard(instancelist.Page{}) }},
	"external-work":     {plant: func(f *testFleet) { f.guard(instancelist.Page{}) }},
	"uncontrolled-work": {plant: func(f *testFleet) { f.report("order", census.Section, toJSON(f.t, census.Census{LacksRoutes: true})) }},
	"lost-context":      {plant: func(f *testFleet) { f.report("gateway", lostcontext.Section, `["order"]`) }},
	"lane-leak": {plant: func(f *testFleet) {
		f.report("order", census.Section, toJSON(f.t, census.Census{Work: []census.Work{{Kind: census.Dubbo, Name: "shop.Order", Method: "Place", Senders: []string{"10.0.0.9"}}}}))
		f.expectExit("lane set feature order", exit.OK, "warning: lane feature: order has callers without the SDK (shop.Order.Place from 10.0.0.9)")
	}},
	"early-client": {plant: func(f *testFleet) {
		f.report("gateway", inventory.EarlyClientsSection, `[{"interface": "shop.Order", "service": "order"}]`)
	}},
	"workarounds-off": {plant: func(f *testFleet) {
		f.report("order", libversion.Section, toJSON(f.t, []libversion.Loss{{Module: "rpc"}}))
	}},

	"missing-group": {plant: func(f *testFleet) {
		f.reportGroup(inventory.GroupState{Missing: []inventory.MissingGroup{{Group: "stock__blue", Broker: "b", Reason: "no right"}}})
	}},
	"member-without-sdk": {plan: "deploy: {manual: true, services: [payment]}", plant: func(f *testFleet) {
		f.reportGroup(inventory.GroupState{MembersWithoutSDK: 1})
	}},
	"missing-topic": {plant: func(f *testFleet) {
		f.report("order", inventory.Section, `{"groups": {"stock": {"topics": {"orders": {"missing": true}}}}}`)
	}},
	"not-migrated":       {plant: func(f *testFleet) { f.consume("order", "stock", "orders") }},
	"managed-group-name": {plan: "messages: {migrate: true}", plant: func(f *testFleet) { f.consume("order", strings.Repeat("g", 54), "orders") }},
	"group-of-other-channel": {plan: "messages: {migrate: false}", plant: func(f *testFleet) {
		f.mustRun("channel create billing --services payment")
		f.migrate("payment", "billing")
		f.report("payment", inventory.Section, `{"groups": {"payment": {"topics": {"orders": {"colors": true}}}}}`)
		f.report("order", census.Section, `{"facts": {"sends": ["orders"]}}`)
	}},
	"dead-letter-reader": {plant: func(f *testFleet) {
		f.consume("order", "stock", "orders")
		f.consume("payment", "alarm", "%DLQ%stock")
	}},
	"unattended-group": {plant: func(f *testFleet) {
		f.reportGroup(inventory.GroupState{Unattended: []inventory.Backlog{{Group: "stock", Messages: 9}}})
	}},
	"backlog": {needsRelease: true, plant: func(f *testFleet) {
		f.reportGroup(inventory.GroupState{Unattended: []inventory.Backlog{{Group: "stock__blue", Messages: 9}}})
	}},

	"no-runner": {needsRelease: true, plant: func(f *testFleet) { f.runningApply.end() }},
	"short-jitter": {plant: func(f *testFleet) {
		f.mustRun("settings --jitter-max 0s")
		for i := range 300 {
			f.backend.PutAgent(sdk.Report{Identity: sdk.Identity{Service: "search", Boot: fmt.Sprint("search", i)}, Origin: sdk.FromSource})
		}
		f.lacksAbility = errors.New("ends apply at once, which would otherwise wait for these processes")
	}},
	"uneven-topic": {plant: func(f *testFleet) {
		f.consume("order/blue", "stock", "orders", "refunds")
		f.consume("order/green", "stock", "orders")
	}},
	"long-group-name": {plant: func(f *testFleet) { f.consume("order", strings.Repeat("g", 121), "orders") }},
	"misplaced-messages": {plant: func(f *testFleet) {
		f.mustRun("channel create nightly --services order")
		f.migrate("payment", "nightly")
	}},
	"abandoned-group": {plant: func(f *testFleet) { f.migrate("mail", "checkout") }},
	"lane-messages":   {plant: func(f *testFleet) { f.mustRun("lane set feature order"); f.consume("order", "stock", "orders") }},
	"overdue-job": {plant: func(f *testFleet) {
		f.startJob("boot0", "bill", job.Every(10*time.Second), 1, time.Second)
		time.Sleep(time.Minute)
		f.jobs = frozenCoordinator{f.jobs, map[string]string{}}
		f.run("lint")
		time.Sleep(time.Minute)
	}},
	"slow-job": {plant: func(f *testFleet) {
		f.startJob("boot1", "bill", job.Every(10*time.Second), 1, 3*time.Minute)
		time.Sleep(time.Minute)
	}},
	"cut-job": {plant: func(f *testFleet) {
		f.startJob("boot1", "bill", job.Every(time.Hour), 1, time.Hour/2)
		time.Sleep(time.Hour + time.Minute)
		f.mustRun("activate checkout")
		f.run("abort checkout " + f.Clients["boot1"].Identity().Color.String())
	}},
	"job-history": {plant: func(f *testFleet) { f.startJob("boot1", "bill", job.Every(10*time.Second), 8, time.Second) }},
}

// frozenCoordinator keeps returning the documents that it has read once, as if no process could write any more.
type frozenCoordinator struct {
	jobstatus.Coordinator
	documents map[string]string
}

func (c frozenCoordinator) Load(ctx context.Context, id string) (text string, err error) {
	if _, isRead := c.documents[id]; !isRead {
		c.documents[id], err = c.Coordinator.Load(ctx, id)
	}
	return c.documents[id], err
}

func toJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (f *testFleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *testFleet) document() string {
	text, _ := f.backend.Load(f.t.Context(), sdk.ChannelDataID("checkout"))
	return text
}

// setOwner changes the claim on a service in the index.
func (f *testFleet) setOwner(service, channel string) {
	ix, err := store.New(f.backend).Index(f.t.Context())
	f.must(err)
	if ix.Owners[service] = channel; channel == "" {
		delete(ix.Owners, service)
	}
	ix.Revision++
	text, err := sdk.Render(ix)
	f.must(err)
	f.backend.Put(catalog.Index, text)
}

// guard turns the processes of order into guards of one instance each, which reports no version.
func (f *testFleet) guard(page instancelist.Page) {
	for i, color := range sdk.Colors {
		page.Instances = []instancelist.Instance{{Address: fmt.Sprintf("10.0.0.%d:80", i+1)}}
		f.report("order/"+color.String(), instancelist.Section, toJSON(f.t, page))
	}
	f.edit("order", func(r *sdk.Report) { r.Identity.Version = sdk.Guarded })
}

// registerIn makes the processes of a service register in the group LIVE, or in TEST if they match.
func (f *testFleet) registerIn(service string, isTest func(sdk.Identity) bool) {
	f.edit(service, func(r *sdk.Report) {
		group := "LIVE"
		if isTest(r.Identity) {
			group = "TEST"
		}
		records := toJSON(f.t, inventory.Records{Namespace: "shop", Groups: map[string][]string{group: {service}}})
		sections := map[string][]json.RawMessage{inventory.RecordsSection: {json.RawMessage(records)}}
		maps.Copy(sections, r.Sections)
		r.Sections = sections
	})
}

func (f *testFleet) routeJava() {
	_, err := store.New(f.backend).SetJavaRouting(f.t.Context(), "checkout", []string{"cart"}, memoryRules{f.javaRules})
	f.must(err)
}

func (f *testFleet) reportGroup(state inventory.GroupState) {
	state.Group = "stock"
	f.report("order", inventory.GroupStateSection, toJSON(f.t, state))
}

func (f *testFleet) consume(processes, group string, topics ...string) {
	f.edit(processes, func(r *sdk.Report) { r.Messages.Consumers = []sdk.Consumer{{Group: group, Topics: topics}} })
}

// migrate lets the messages of a service follow the colours of a channel.
func (f *testFleet) migrate(service, channel string) {
	h, err := mq.ParseHistory("")
	f.must(err)
	h, err = h.Open(mq.NewMark(), mq.Entry{Service: service, Group: service, Topic: "orders", Channel: channel})
	f.must(err)
	text, err := h.Document()
	f.must(err)
	f.backend.Put(catalog.Migrations, text)
}
