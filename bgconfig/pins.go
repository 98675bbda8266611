package bgconfig

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// pinState has the pins that apply to this process. It has none between releases.
type pinState struct {
	appconfig.ColorPins

	channel, release string
	err              error // not nil: a release runs, and its pins are unknown
	isAssumed        bool  // the process has no rules, and assumes that no release runs
}

// pinTracker follows the pins of the channel that releases this process.
type pinTracker struct {
	process  *process
	follower *follow.Follower
	state    atomic.Pointer[pinState] // nil until the process has its rules

	hasAwaitedRules atomic.Bool
}

// noPins stands for a missing document in the last-good file.
const noPins = "revision: 0\n"

func newPinTracker(p *process) *pinTracker {
	t := &pinTracker{process: p}
	t.follower = follow.New(follow.Config{
		Source: p.client.Source(), Logger: p.client.Logger(), RetryFirst: firstRetryDelay, RetryMax: maxRetryDelay,
		Apply: func(map[string][]string) bool { return true }, // pushes may arrive out of order
		Read:  t.read,
	})
	return t
}

func (t *pinTracker) run(ctx context.Context) {
	defer t.process.client.Subscribe(func(*sdk.Rules) { t.follower.Wake() })()
	t.follower.Run(ctx)
}

// read updates the state. It reads the pins when a release begins, and on polls during a release.
func (t *pinTracker) read(ctx context.Context, poll bool) error {
	rules, id := t.process.client.Rules(), t.process.client.Identity()
	if rules.Origin() == sdk.NotLoaded {
		return nil
	}
	for _, ch := range rules.Channels() {
		if ch.Has(id.Service) && id.Color != sdk.Neutral { // early, because a new watch takes up to 5 s
			t.follower.Watch(catalog.Pins + ch.Name)
		}
	}
	ch, was := rules.ActiveChannel(id.Service), t.state.Load()
	if ch == nil || id.Color == sdk.Neutral {
		t.setState(&pinState{isAssumed: rules.Origin() == sdk.Assumed && id.Color != sdk.Neutral})
		return nil
	}
	if !poll && was != nil && was.channel == ch.Name && was.release == ch.Release.ID {
		return nil
	}
	saved := t.process.lastGood.SavedTexts()[catalog.Pins+ch.Name]
	if was == nil && saved != "" && t.process.isNacosUnavailable() {
		t.usePins(ch, saved)
	}
	text, err := t.load(ctx, ch, saved)
	switch {
	case err == nil:
		t.usePins(ch, text)
	case was == nil && saved != "":
		t.usePins(ch, saved)
	case was == nil:
		t.setState(&pinState{err: fmt.Errorf("channel %s is in a release, and its pins cannot be read: %w", ch.Name, err)})
	}
	return err
}

// lateRulesTimeout is how much later than a document the rules may arrive after an outage.
const lateRulesTimeout = 15 * time.Second

// awaitRules returns the state as soon as it is no longer assumed. The rules may be in another Nacos that stays
// unavailable, so a process waits only once, and at most for lateRulesTimeout.
func (t *pinTracker) awaitRules(ctx context.Context) *pinState {
	ctx, cancel := context.WithTimeout(ctx, lateRulesTimeout)
	defer cancel()
	defer t.hasAwaitedRules.Store(true)
	for {
		state := t.state.Load()
		if !state.isAssumed || t.hasAwaitedRules.Load() || !pause.For(ctx, firstRetryDelay) {
			return state
		}
	}
}

// load returns the pins of a channel. If Nacos has lost those of the running release, it returns the
// saved ones, and offers them to control.
func (t *pinTracker) load(ctx context.Context, ch *sdk.Channel, saved string) (string, error) {
	dataID := catalog.Pins + ch.Name
	text, err := t.follower.Load(ctx, dataID)
	if err != nil {
		return "", err
	}
	stored, err := appconfig.ParsePins(text)
	if err != nil {
		return "", err
	}
	known, _ := appconfig.ParsePins(saved) // a damaged file has no pins
	isLost := known.AppliesTo(ch.Release.ID) && stored.Revision < known.Revision
	if t.process.lastGood.SetLost(dataID, isLost, known.Revision, saved); isLost {
		text = saved
	}
	t.process.save(dataID, cmp.Or(text, noPins))
	return text, nil
}

func (t *pinTracker) usePins(ch *sdk.Channel, text string) {
	pins, err := appconfig.ParsePins(text)
	state := &pinState{channel: ch.Name, release: ch.Release.ID, err: err}
	if pins.AppliesTo(ch.Release.ID) {
		state.ColorPins = pins.Colors[t.process.client.Identity().Color.String()]
	}
	t.setState(state)
}

func (t *pinTracker) setState(state *pinState) {
	was := t.state.Swap(state)
	if was != nil && was.channel != state.channel {
		t.process.lastGood.SetLost(catalog.Pins+was.channel, false, 0, "")
	}
	if was == nil || was.err != nil || !reflect.DeepEqual(was.ColorPins, state.ColorPins) {
		t.process.pollDocuments()
	}
}
