package tracing

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lateCallMemory is how long a report names a late call. A drain checks more often.
const lateCallMemory = time.Minute

// lateCalls keeps the last call to a drained colour by work whose request has ended.
type lateCalls struct {
	addPartOnce sync.Once
	last        atomic.Pointer[lateCall]
}

type lateCall struct {
	target string
	at     time.Time
}

func (l *lateCalls) section() any {
	if last := l.last.Load(); last != nil && time.Since(last.at) < lateCallMemory {
		return background.LateCall{Target: last.target}
	}
	return background.LateCall{}
}

// leaveDrainedColors prepares a call to target. If nothing holds its request any more, it moves the trail away from
// each drained colour, or records the call for the drain that it blocks.
func (t *Tracer) leaveDrainedColors(trail *Trail, target string) {
	rules := t.client.Rules()
	for _, d := range trail.Decisions() {
		if ch := rules.Channel(d.Channel); ch.DrainedColor() == d.Color && trail.moveIfAbandoned(ch, d.Color) {
			l := &t.process.lateCalls
			l.last.Store(&lateCall{fmt.Sprintf("%.160s", target), time.Now()})
			l.addPartOnce.Do(func() { t.client.AddPart(background.LateCallSection, sdk.SectionFunc(l.section)) })
		}
	}
}

// moveIfAbandoned moves a trail that nothing holds to the other colour. It reports whether such a trail must stay.
func (t *Trail) moveIfAbandoned(ch *sdk.Channel, color sdk.Color) (staysAbandoned bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.hasEnded || t.activity != nil {
		return false
	}
	return t.isInChannel(ch) || time.Since(processStart)-t.changedAt < background.Grace || !t.move(ch, color)
}
