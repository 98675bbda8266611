package registry

import (
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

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
