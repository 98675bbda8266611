package verdict

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// workerTrial returns a trial after 100 s in which each second four old processes have handled oldRate items of a
// group, and newCode has run in one of four new processes.
func workerTrial(group string, oldRate float64, newCode func(second int, p *fleetsim.Process, item outcome.Request)) Trial {
	f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 4, "order")
	f.SetBlueShare(5)
	seeds := rand.New(rand.NewPCG(1, 2))
	item := func(color sdk.Color, seed uint32) outcome.Request {
		key := outcome.Key{Kind: outcome.Message, Name: outcome.MessageOperation(group, "items", true), Color: outcome.Color(color)}
		return outcome.Request{Key: key, Seed: seed, Took: normalLatency}
	}
	for second := range 100 {
		f.SimulateSecond(oldRate, func(_ sdk.Color, seed uint32) { f.RandomProcess("order", green).Handle(item(green, seed)) })
		if newCode != nil {
			newCode(second, f.ProcessesOf("order", blue)[0], item(blue, seeds.Uint32()))
		}
	}
	reports := f.Reports()
	for i := range reports {
		reports[i].Sections = map[string][]json.RawMessage{inventory.Section: {[]byte(`{"groups":{"` + group + `":{}}}`)}}
	}
	return Trial{Channel: f.Channel, New: blue, Reports: reports, Now: f.Now}
}

func TestUntriedWorkerNeedsADecisionBeforeTheDrain(t *testing.T) {
	const figures, none = "order worker:mail .*: no messages on blue, [0-9,]+ on green", "(no evidence|healthy|undecided after).*"
	succeed := func(_ int, p *fleetsim.Process, item outcome.Request) { p.Handle(item) }
	busy := func() Trial { return workerTrial("worker:mail", 10, nil) }
	for name, c := range map[string]struct {
		trial  Trial
		change func(*Trial)
		want   string
	}{
		"untried":        {busy(), nil, "different: " + figures},
		"just promoted":  {busy(), func(t *Trial) { t.Channel.Publish.At = t.Now }, "undecided, but .*" + figures},
		"in the ramp":    {busy(), func(t *Trial) { t.isFinal = false }, none},
		"accepted":       {busy(), func(t *Trial) { t.Accepted = []string{"order worker:mail untried"} }, none},
		"tried":          {workerTrial("worker:mail", 10, succeed), nil, none},
		"rare":           {workerTrial("worker:mail", 0.1, nil), nil, none},
		"consumer group": {workerTrial("mail", 10, nil), nil, none},
	} {
		t.Run(name, func(t *testing.T) {
			if c.trial.isFinal = true; c.change != nil {
				c.change(&c.trial)
			}
			wantVerdict(t, Judge(c.trial), c.want)
		})
	}
}

// At a small share, only one process of the new code runs the loop.
func TestSingleLoopConvictsTheNewCode(t *testing.T) {
	fail := func(_ int, p *fleetsim.Process, item outcome.Request) {
		item.HasFailed = true
		p.Handle(item)
	}
	hangAfter := func(items int) func(int, *fleetsim.Process, outcome.Request) {
		return func(second int, p *fleetsim.Process, item outcome.Request) {
			if second < items {
				p.Handle(item)
			} else if second == items {
				p.Counts().Begin(item.Key)
			}
		}
	}
	wantVerdict(t, Judge(workerTrial("worker:mail", 10, fail)), "worse: order worker:mail .* messages failed on blue.*")
	wantVerdict(t, Judge(workerTrial("worker:mail", 10, hangAfter(0))), "worse: order worker:mail .*: 1 of 1 messages began and did not end.*")
	wantVerdict(t, Judge(workerTrial("worker:mail", 10, hangAfter(20))), "different: order worker:mail .* did not end.*")
}
