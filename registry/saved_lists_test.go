package registry

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// restartingCaller is a blue process in a release that keeps its disk. Its provider has port 1 on blue and 2 on green.
type restartingCaller struct {
	*fakeNaming
	t      *testing.T
	file   string
	isDown atomic.Bool
	list   *atomic.Pointer[[]model.Instance] // of the last start
	client *sdk.Client

	areProvidersUp bool
}

func (c *restartingCaller) ServerHealthy() bool                  { return !c.isDown.Load() }
func (c *restartingCaller) Unsubscribe(*vo.SubscribeParam) error { return nil }

func (c *restartingCaller) Subscribe(*vo.SubscribeParam) error {
	if c.isDown.Load() {
		return errors.New("client not connected")
	}
	return nil
}

func (c *restartingCaller) restart(location string) {
	if c.client != nil {
		sdktest.Shutdown(c.t, c.client)
	}
	source, _ := sdk.NewMemorySource(channelWithShares(1, 9, sdk.Full, sdk.Full))
	source.SetError(c.Subscribe(nil))
	c.client = sdktest.NewClient(c.t, sdk.Identity{Service: "order", Color: sdk.Blue}, source, sdk.WithLastGoodFile(c.file))
	delivered := new(atomic.Pointer[[]model.Instance])
	c.list = delivered
	c.list.Store(new([]model.Instance))
	n := Decorate(c, c.client, optionFunc(func(cfg *config) {
		cfg.location, cfg.isInstanceReachable = location, func(model.Instance) bool { return c.areProvidersUp }
	}))
	if err := n.Subscribe(&vo.SubscribeParam{ServiceName: service, SubscribeCallback: func(list []model.Instance, _ error) { delivered.Store(&list) }}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *restartingCaller) expectPortsAfter(d time.Duration, want ...uint64) {
	c.t.Helper()
	time.Sleep(d) // in the bubble
	synctest.Wait()
	if got := ports(*c.list.Load()); !slices.Equal(got, want) {
		c.t.Errorf("got the ports %v, want %v", got, want)
	}
}

func instanceOf(port uint64, color string) model.Instance {
	return model.Instance{Port: port, Enable: true, Healthy: true, Metadata: map[string]string{KeyService: "order", KeyColor: color}}
}

// afterNacosWentDown runs a test with a caller whose list has not changed for longer than the age limit.
func afterNacosWentDown(t *testing.T, test func(*restartingCaller)) {
	synctest.Test(t, func(t *testing.T) {
		c := &restartingCaller{fakeNaming: newFakeNaming(), t: t, file: filepath.Join(t.TempDir(), "rules.yaml")}
		c.otherClientInstances[service] = []model.Instance{instanceOf(1, "blue"), instanceOf(2, "green")}
		c.restart("production")
		c.expectPortsAfter(2*time.Hour, 1, 2)
		c.isDown.Store(true)
		test(c)
	})
}

func TestSavedListServesUntilNacosAnswers(t *testing.T) {
	for _, answer := range [][]model.Instance{{instanceOf(3, "blue")}, nil} {
		afterNacosWentDown(t, func(c *restartingCaller) {
			c.restart("production")
			c.expectPortsAfter(0, 1) // without rules, only its own colour
			c.expectPortsAfter(35*time.Second, 1, 2)
			c.set(func(f *fakeNaming) { f.otherClientInstances[service] = answer })
			c.isDown.Store(false)
			c.expectPortsAfter(15*time.Second, ports(answer)...)
		})
	}
}

func TestProcessStartsBeforeItsProvidersHaveRegisteredAgain(t *testing.T) {
	green := []model.Instance{instanceOf(2, "green")}
	for _, tt := range []struct {
		listed         []model.Instance
		areProvidersUp bool
		want           []uint64
	}{{nil, true, []uint64{1, 2}}, {green, true, []uint64{2, 1}}, {nil, false, nil}, {green, false, []uint64{2}}} {
		afterNacosWentDown(t, func(c *restartingCaller) {
			c.set(func(f *fakeNaming) { f.otherClientInstances[service] = tt.listed })
			c.isDown.Store(false)
			c.areProvidersUp = tt.areProvidersUp
			for range 2 { // the incomplete list does not replace the saved one
				c.restart("production")
				c.expectPortsAfter(0, tt.want...)
				c.expectPortsAfter(9*time.Second, tt.want...)
			}
			c.expectPortsAfter(2*time.Second, ports(tt.listed)...)
		})
	}
}

func TestOutageDoesNotRenewSavedList(t *testing.T) {
	afterNacosWentDown(t, func(c *restartingCaller) {
		c.expectPortsAfter(40*time.Minute, 1, 2)
		c.restart("production")
		c.expectPortsAfter(25*time.Minute, 1, 2)
		c.restart("production")
		c.expectPortsAfter(time.Minute)
	})
}

func TestSavedListOfAnotherRegistryOrDamagedIsIgnored(t *testing.T) {
	afterNacosWentDown(t, func(c *restartingCaller) {
		c.restart("staging")
		c.expectPortsAfter(time.Minute)
		files, _ := filepath.Glob(c.file + ".instances/*")
		if len(files) != 1 || os.Truncate(files[0], 100) != nil {
			c.t.Fatalf("got the files %v, want one", files)
		}
		c.restart("production")
		c.expectPortsAfter(time.Minute)
	})
}

func TestCallerOutsideTheChannelSavesTheLargerShare(t *testing.T) {
	list := []model.Instance{instanceOf(1, "blue"), instanceOf(2, "green")}
	for blue, want := range map[int]string{1: "green", 9: "blue"} {
		rules := sdk.NewRules(sdk.FromFile, sdk.Index{}, []*sdk.Channel{channelWithShares(blue, 5, sdk.Full, sdk.Full)})
		if got := colorsWithoutRules(rules, sdk.Identity{Service: "gateway"}, list)["order"]; got != want {
			t.Errorf("at %d:5: got %q, want %s", blue, got, want)
		}
	}
}
