package lease

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

const (
	// maxVerdictAge is the age up to which displays show the verdict of a runner.
	maxVerdictAge = 2 * HeartbeatInterval
	// maxMeasurementSize limits [List.Measurement], so that Nacos never refuses a heartbeat because of it.
	maxMeasurementSize = 32 << 10
	// maxDecodedSize limits the JSON that a damaged document can expand to.
	maxDecodedSize = 16 << 20
)

// Measurement is what a runner has measured last. The record has that only as of its last change. No decision depends
// on a stored Measurement: it is for displays.
type Measurement struct {
	// Release and Began identify the release.
	Release string    `json:"release"`
	Began   time.Time `json:"began"`
	// Tally has the requests of users in the release.
	Tally baseline.Tally `json:"tally"`
	// Health is the last verdict of the gate health; nil if there was none. The runner has confirmed it at JudgedAt, in
	// the state of the release with this Revision.
	Health   *verdict.Health `json:"health,omitempty"`
	JudgedAt time.Time       `json:"judgedAt,omitzero"`
	Revision int64           `json:"revision,omitempty"`
	// LacksOperations means that the document had no room for the operations of Health.
	LacksOperations bool `json:"lacksOperations,omitempty"`
	// Harm is [measure.Memory.Harm]. It is not stored, because displays find harm in the newest reports.
	Harm message.Message `json:"-"`
}

func (m Measurement) isOf(release string, began time.Time) bool {
	return m.Release == release && m.Began.Equal(began)
}

// FreshVerdict returns Health if it applies to the present state of the release, and otherwise nil. The verdict that
// has aborted a release applies until the release leaves the abort.
func (m Measurement) FreshVerdict(rec *record.Record, now time.Time) *verdict.Health {
	if m.Health == nil {
		return nil
	}
	isAborted := rec.State.Status == record.Aborting || rec.State.Status == record.Aborted
	if isAborted && rec.IsReasonAVerdict() && m.Health.State == verdict.Worse {
		return m.Health
	}
	isOfSecondColor := m.Health.New != rec.First()
	isAnswered := slices.ContainsFunc(rec.Log, func(c record.Change) bool { // the operator may have accepted its findings
		return c.Revision > m.Revision && (c.Input == record.Continue || c.Input == record.Retry) && len(m.Health.Findings) > 0
	})
	if len(rec.ComparingGates()) == 0 || isOfSecondColor != rec.TriesSecondColor() || isAnswered || now.Sub(m.JudgedAt).Abs() > maxVerdictAge {
		return nil
	}
	return m.Health
}

// RecordMeasurement sets what the next heartbeat stores. It causes no write. If h is nil, the last verdict stays, with its time.
func (l *Lease) RecordMeasurement(rec *record.Record, memory measure.Memory, h *verdict.Health) {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := &l.measurement
	if !m.isOf(rec.Release(), rec.Began) {
		*m = Measurement{Release: rec.Release(), Began: rec.Began}
	}
	m.Tally, m.Harm = memory.Tally, memory.Harm
	if h != nil {
		m.Health, m.JudgedAt, m.Revision = h, clock.Now(), rec.Revision
	}
}

// MeasurementOf returns what this runner has measured in a release.
func (l *Lease) MeasurementOf(rec *record.Record) Measurement {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.measurement.isOf(rec.Release(), rec.Began) {
		return Measurement{}
	}
	return l.measurement
}

// MeasurementOf returns what the runners have stored about a release. It is zero if they have stored nothing.
func (d *List) MeasurementOf(rec *record.Record) Measurement {
	if m := decodeMeasurement(d.Measurement); m.isOf(rec.Release(), rec.Began) {
		return m
	}
	return Measurement{}
}

// setMeasurement stores the measurement of a runner. A runner that has just started keeps what another one knows.
func (d *List) setMeasurement(m Measurement) {
	if m.Release == "" {
		return
	}
	if stored := decodeMeasurement(d.Measurement); stored.isOf(m.Release, m.Began) {
		m.Tally = m.Tally.Newer(stored.Tally)
		if m.Health == nil {
			m.Health, m.JudgedAt, m.Revision, m.LacksOperations = stored.Health, stored.JudgedAt, stored.Revision, stored.LacksOperations
		}
	}
	if d.Measurement = m.encode(); len(d.Measurement) > maxMeasurementSize && m.Health != nil {
		m.Health, m.LacksOperations = new(*m.Health), true
		m.Health.Operations = nil
		d.Measurement = m.encode()
	}
	if len(d.Measurement) > maxMeasurementSize {
		m.Health = nil
		d.Measurement = m.encode()
	}
}

// zipWriters keeps compressors between heartbeats, because each has about 1 MB of tables.
var zipWriters = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

// encode compresses the JSON, because a verdict lists each operation of each service.
func (m Measurement) encode() string {
	var data bytes.Buffer
	zip := zipWriters.Get().(*gzip.Writer)
	defer zipWriters.Put(zip)
	zip.Reset(&data)
	if json.NewEncoder(zip).Encode(m) != nil || zip.Close() != nil {
		return ""
	}
	return base64.StdEncoding.EncodeToString(data.Bytes())
}

// decodeMeasurement returns zero for an empty or damaged text.
func decodeMeasurement(text string) (m Measurement) {
	zip, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(text)))
	if err != nil || json.NewDecoder(io.LimitReader(zip, maxDecodedSize)).Decode(&m) != nil {
		return Measurement{}
	}
	if h := m.Health; h != nil && len(h.Findings) == 0 && (h.State == verdict.Worse || h.State == verdict.Different) { // its text needs a finding
		m.Health = nil
	}
	return m
}
