package lease

import (
	"context"
	"crypto/rand"
	"log/slog"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// releaseInRamp returns a release that holds the first step of its ramp.
func releaseInRamp(t *testing.T) *record.Record {
	t.Helper()
	p, err := plan.Parse("{apiVersion: bluegreen/v1, channel: checkout, release: r1, first: blue, deploy: {manual: true}, ramp: {steps: [50], hold: 1m}}")
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.Revision, rec.Began, rec.State.Status = 7, time.Now(), record.Holding
	rec.State.At = slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.Phase == plan.Ramping && s.Kind == plan.Share })
	return rec
}

func verdictWithFinding(state verdict.State) *verdict.Health {
	failed, all := sdk.PerColor[int64]{Blue: 9}, sdk.PerColor[int64]{Blue: 9, Green: 64}
	return &verdict.Health{
		State: state, New: sdk.Blue, Services: map[string]verdict.State{"order": state},
		Findings:   []verdict.Finding{{Service: "order", Of: "calls", New: sdk.Blue, Bad: failed, All: all, Limit: time.Second}},
		Operations: []verdict.Operation{{Service: "order", Name: "Buy", Of: "calls", State: state, Requests: all, Failed: failed}},
	}
}

type countingBackend struct {
	store.Backend
	writes atomic.Int64
}

func (b *countingBackend) Publish(ctx context.Context, dataID, content, old string) error {
	b.writes.Add(1)
	return b.Backend.Publish(ctx, dataID, content, old)
}

func TestHeartbeatsStoreTheVerdictWithoutFurtherWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := &countingBackend{Backend: store.NewMemory()}
		s, rec := store.New(backend), releaseInRamp(t)
		l := New(s, "checkout", "ann", slog.New(slog.DiscardHandler), time.Second)
		defer l.StartHeartbeats(t.Context())()
		time.Sleep(time.Second / 2)
		const beats = 3
		var last *verdict.Health
		for i := range int64(beats * HeartbeatInterval / time.Second) {
			last = verdictWithFinding([]verdict.State{verdict.Undecided, verdict.Different}[i%2])
			l.RecordMeasurement(rec, measure.Memory{Tally: baseline.Tally{Failed: i, Until: 1}}, last)
			time.Sleep(time.Second)
		}
		d, err := Load(t.Context(), s, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		if m := d.MeasurementOf(rec); !reflect.DeepEqual(m.FreshVerdict(rec, time.Now()), last) || m.Tally.Failed != 29 || backend.writes.Load() != beats {
			t.Errorf("got %+v after %d writes, want the last verdict and count after %d", m, backend.writes.Load(), beats)
		}
		if rec.Began = time.Now(); d.MeasurementOf(rec).Health != nil {
			t.Error("got the verdict for a later attempt with the same name")
		}
	})
}

func TestFreshVerdict(t *testing.T) {
	convict := func(r *record.Record) {
		r.State.Status, r.State.Why = record.Aborted, "worse"
		r.Log = []record.Change{{Revision: 8, Input: record.GateBad, HealthState: verdict.Worse, Why: message.Text("worse")}}
	}
	for name, tt := range map[string]struct {
		state verdict.State
		age   time.Duration
		edit  func(*record.Record)
		want  bool
	}{
		"after a late heartbeat":         {verdict.Undecided, 15 * time.Second, func(*record.Record) {}, true},
		"after two missed heartbeats":    {verdict.Undecided, 21 * time.Second, func(*record.Record) {}, false},
		"from a clock that is far ahead": {verdict.Undecided, -time.Hour, func(*record.Record) {}, false},
		"in the next state":              {verdict.Undecided, 0, func(r *record.Record) { r.Revision++ }, true},
		"after an accepted finding":      {verdict.Different, 0, func(r *record.Record) { r.Log = []record.Change{{Revision: 8, Input: record.Continue}} }, false},
		"with an overridden gate":        {verdict.Undecided, 0, func(r *record.Record) { r.Overrides = []record.Overridden{{Gate: r.HealthGate().Name}} }, false},
		"after an operator's abort":      {verdict.Undecided, 0, func(r *record.Record) { r.State.Status = record.Aborted }, false},
		"long after its own abort":       {verdict.Worse, time.Hour, convict, true},
		"from before the gate's abort":   {verdict.Undecided, 0, convict, false},
	} {
		rec := releaseInRamp(t)
		m := Measurement{Health: verdictWithFinding(tt.state), JudgedAt: rec.Began, Revision: rec.Revision}
		if tt.edit(rec); (m.FreshVerdict(rec, rec.Began.Add(tt.age)) != nil) != tt.want {
			t.Errorf("%s: want a verdict: %t", name, tt.want)
		}
	}
}

func TestSecondRunnerKeepsWhatTheFirstHasMeasured(t *testing.T) {
	rec, d := releaseInRamp(t), &List{}
	first := Measurement{Release: rec.Release(), Began: rec.Began, Tally: baseline.Tally{Failed: 342, Until: 20}, Health: verdictWithFinding(verdict.Worse)}
	d.setMeasurement(first)
	d.setMeasurement(Measurement{})
	d.setMeasurement(Measurement{Release: rec.Release(), Began: rec.Began, Tally: baseline.Tally{Until: 10}})
	if got := d.MeasurementOf(rec); got.Tally != first.Tally || got.Health == nil {
		t.Errorf("got %+v, want %+v", got, first)
	}
}

func TestMeasurementStaysSmall(t *testing.T) {
	rec, d, h := releaseInRamp(t), &List{}, verdictWithFinding(verdict.Worse)
	for range 3000 {
		h.Operations = append(h.Operations, verdict.Operation{Name: rand.Text()})
	}
	m := Measurement{Release: rec.Release(), Began: rec.Began, Tally: baseline.Tally{Failed: 1}, Health: h}
	d.setMeasurement(m)
	if got := d.MeasurementOf(rec); len(d.Measurement) > maxMeasurementSize || !got.LacksOperations || got.Health.String() != h.String() || len(h.Operations) == 0 {
		t.Errorf("got %+v in %d bytes, want a copy of the verdict without its operations", got, len(d.Measurement))
	}
	for _, o := range h.Operations {
		h.Services[o.Name] = verdict.Healthy
	}
	d.setMeasurement(m)
	if got := d.MeasurementOf(rec); len(d.Measurement) > maxMeasurementSize || got.Health != nil || got.Tally != m.Tally {
		t.Errorf("got %+v in %d bytes, want only the count", got, len(d.Measurement))
	}
}

func TestDamagedMeasurementHasNoVerdict(t *testing.T) {
	whole := Measurement{Health: verdictWithFinding(verdict.Worse)}.encode()
	for _, text := range []string{"", "no base64", whole[:len(whole)/2], Measurement{Health: &verdict.Health{State: verdict.Worse}}.encode()} {
		if got := decodeMeasurement(text); got.Health != nil {
			t.Errorf("got %+v from %q", got.Health, text)
		}
	}
}
