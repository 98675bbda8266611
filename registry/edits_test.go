package registry

import (
	"slices"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// editDeletingReader is a reader of a fake that deletes edits like Nacos.
type editDeletingReader struct {
	*fakeNaming
	deleteRequests int
}

func (c *editDeletingReader) Instances(group, service string) ([]model.Instance, error) {
	return c.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: service, GroupName: group})
}

func (c *editDeletingReader) ForgetEdits(_, service string, _ []model.Instance) error {
	c.deleteRequests++
	time.AfterFunc(65*time.Second, func() { c.set(func(f *fakeNaming) { delete(f.consoleWeights, service) }) })
	return nil
}

func (c *editDeletingReader) Close() {}

// Nacos never deletes an edit for the address of an instance that was registered together with
// others. A later process at this address makes Nacos delete it, but does not touch edits that are
// made during its own life.
func TestStaleEditsOfBatchRegistrationAreDeleted(t *testing.T) {
	two := []vo.RegisterInstanceParam{manualInstance("order", 8080), manualInstance("order", 8081)}
	for _, c := range []struct {
		name      string
		instances []vo.RegisterInstanceParam
		before    bool // edited before the process started
		asked     int
		drift     bool
	}{
		{"before the process", two, true, 1, false},
		{"in its life", two, false, 0, true},
		{"of a single instance, before", two[:1], true, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				f := newFakeNaming()
				r := &editDeletingReader{fakeNaming: f}
				edit := func() { f.set(func(f *fakeNaming) { f.consoleWeights["order"] = 7 }) }
				if c.before {
					edit()
				}
				n, err := Follow(b.client, f, c.instances, WithReader(func() (Reader, error) { return r, nil }))
				if err != nil {
					t.Fatal(err)
				}
				b.advanceClock(time.Minute)
				if !c.before {
					edit()
				}
				b.advanceClock(5 * time.Minute)
				if got := n.Status().Records[0].Drift; r.deleteRequests != c.asked || (got != "") != c.drift {
					t.Errorf("asked %d times to forget the edit, want %d; drift %q, want one: %t", r.deleteRequests, c.asked, got, c.drift)
				}
				if writes := f.writeCount(); writes > 3 {
					t.Errorf("%d writes, want 3 at most", writes)
				}
			})
		})
	}
}

func TestOnlyEditsWithoutEffectAreDeleted(t *testing.T) {
	for _, c := range []struct {
		name         string
		editedWeight float64
		blueShares   []int // against 4 for green, one every 30 s
		wantRequests int
		wantEdited   inventory.Instance
	}{
		{"the edit repeats the weight", FullWeight, []int{1}, 1, inventory.Instance{}},
		{"a write cancels the deletion", FullWeight, []int{1, 2}, 2, inventory.Instance{}},
		{"the rules keep the weight", FullWeight, []int{4}, 0, inventory.Instance{}},
		{"the edit has an effect", 7, []int{1}, 0, inventory.Instance{Record: "order", Address: addressOf(manualInstance("order", 8080))}},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithFakeClock(t, channelWithShares(1, 1, sdk.Full, sdk.Full), func(b *testProcess) {
				r := &editDeletingReader{fakeNaming: newFakeNaming()}
				n, err := Follow(b.client, r.fakeNaming, []vo.RegisterInstanceParam{manualInstance("order", 8080)}, WithReader(func() (Reader, error) { return r, nil }))
				if err != nil {
					b.t.Fatal(err)
				}
				b.advanceClock(time.Minute)
				r.set(func(f *fakeNaming) { f.consoleWeights["order"] = c.editedWeight })
				b.advanceClock(time.Minute)
				for _, share := range c.blueShares {
					b.publish(channelWithShares(share, 4, sdk.Full, sdk.Full))
					b.advanceClock(30 * time.Second)
				}
				if state, _ := stateOf(b); slices.Contains(state.Blind, wiretext.RegistryDeletingEdit.New()) != (c.wantRequests > 0) {
					b.t.Errorf("got the blockers %q, want the deletion among them: %t", state.Blind, c.wantRequests > 0)
				}
				b.advanceClock(editExpiryDelay + 10*time.Second)
				edited := n.recordsSection().(inventory.Records).Edited
				if r.deleteRequests != c.wantRequests || edited != c.wantEdited {
					b.t.Errorf("got %d requests and the edit %v, want %d and %v", r.deleteRequests, edited, c.wantRequests, c.wantEdited)
				}
				if state, _ := stateOf(b); (len(state.Blind) > 0) != (c.wantEdited.Address != "") {
					b.t.Errorf("got the blockers %q in the end", state.Blind)
				}
			})
		})
	}
}

func TestInstanceThatWasTakenOfflineWhileDrainedStaysOffline(t *testing.T) {
	drained := State{Governed: true, Weight: 1}
	open := State{Governed: true, Enabled: true, Weight: 1}
	r := &record{singleParam: new(registerParam())}
	r.edits.recordComparison(true, false)
	r.edits.recordChange(drained)
	r.edits.recordComparison(false, true)
	if r.hasObsoleteEdit(sdk.Identity{Service: "order"}, open, nil) {
		t.Error("the edit counts as obsolete, because the list is the same as during the drain")
	}
}
