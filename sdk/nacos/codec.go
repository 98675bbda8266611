package nacos

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Limits for the content of a report. A list or text that was cut is marked,
// except for sightings.
const (
	maxList = 16  // entries per list: blind spots of a channel, problems, adapters
	maxText = 160 // bytes per text

	maxSightings = 64
)

const wireVersion = 1

// wire is the JSON form of a report. The names are short, because Nacos limits the size of
// metadata. A reader ignores unknown names.
type wire struct {
	Version  int           `json:"v"`
	Service  string        `json:"s"`
	Color    string        `json:"c,omitempty"`
	Lane     string        `json:"ln,omitempty"`
	Release  string        `json:"r,omitempty"` // Identity.Version
	Host     string        `json:"h,omitempty"`
	PID      int           `json:"p,omitempty"`
	Boot     string        `json:"b"`
	Start    int64         `json:"t,omitempty"` // Unix milliseconds
	Seq      int64         `json:"q"`
	At       int64         `json:"a,omitempty"` // Unix milliseconds
	Origin   sdk.Origin    `json:"o,omitempty"`
	Index    int64         `json:"i,omitempty"`
	Channels []wireChannel `json:"ch,omitempty"`
	Problems []string      `json:"pr,omitempty"`
	Caps     []string      `json:"ca,omitempty"`
	Leaving  bool          `json:"l,omitempty"`

	Uncoloured []wireSighting `json:"u,omitempty"`
	Shared     []string       `json:"sh,omitempty"`
	Messages   *wireMessages  `json:"m,omitempty"`
	Lines      []wireLine     `json:"vl,omitempty"`
	InLanes    []string       `json:"il,omitempty"`

	Sections map[string][]json.RawMessage `json:"x,omitempty"`
	Traffic  float64                      `json:"tr,omitempty"` // two decimals
}

// wireMessages contains all consumers without a limit: a consumer group migration would miss an
// omitted one.
type wireMessages struct {
	Epoch     int64               `json:"e,omitempty"`
	Revision  int64               `json:"r,omitempty"`
	Consumers map[string][]string `json:"c,omitempty"` // topics by base group
}

func messagesOf(m sdk.Messages) *wireMessages {
	if m.Revision == 0 && m.Epoch == 0 && len(m.Consumers) == 0 {
		return nil
	}
	w := &wireMessages{Epoch: m.Epoch, Revision: m.Revision, Consumers: map[string][]string{}}
	for _, c := range m.Consumers {
		w.Consumers[c.Group] = c.Topics
	}
	return w
}

func (w *wireMessages) messages() (m sdk.Messages) {
	if w == nil {
		return m
	}
	m.Epoch, m.Revision = w.Epoch, w.Revision
	for _, group := range slices.Sorted(maps.Keys(w.Consumers)) {
		m.Consumers = append(m.Consumers, sdk.Consumer{Group: group, Topics: w.Consumers[group]})
	}
	return m
}

// wireSighting contains service and address.
type wireSighting [2]string

type wireChannel struct {
	Name      string   `json:"n"`
	Revision  int64    `json:"r,omitempty"`
	Hash      string   `json:"h,omitempty"`
	Converged int64    `json:"c,omitempty"`
	Blind     []string `json:"b,omitempty"`
	InFlight  pair     `json:"i,omitzero"`
	Starts    pair     `json:"s,omitzero"`

	Undecided int64 `json:"u,omitempty"`

	Work []wireWork `json:"w,omitempty"`
	Load *wireLoad  `json:"l,omitempty"`

	Outcomes string   `json:"o,omitempty"`
	Tasks    []string `json:"t,omitempty"`

	StrayInFlight pair `json:"si,omitzero"`
	StrayStarts   pair `json:"ss,omitzero"`
}

// wireLoad contains rates with one decimal.
type wireLoad struct {
	Revision int64      `json:"r"`
	Started  [2]float64 `json:"s,omitzero"`
	Most     [3]float64 `json:"m,omitzero"` // peak, in flight, peak in flight
	Errors   pair       `json:"e,omitzero"`
	Warnings pair       `json:"w,omitzero"`
	Drawn    [2]float64 `json:"d,omitzero"`
	P99      int64      `json:"p,omitzero"` // microseconds
	P50      int64      `json:"h,omitzero"` // microseconds
	Failed   pair       `json:"f,omitzero"`
}

func loadOf(l sdk.Load) *wireLoad {
	if l == (sdk.Load{}) {
		return nil
	}
	d := func(f float64) float64 { return math.Round(f*10) / 10 }
	return &wireLoad{l.Revision, [2]float64{d(l.Started.Blue), d(l.Started.Green)}, [3]float64{d(l.Peak), d(l.InFlight), d(l.PeakInFlight)}, pairOf(l.Errors), pairOf(l.Warnings), [2]float64{d(l.Drawn.Blue), d(l.Drawn.Green)}, l.P99.Microseconds(), l.P50.Microseconds(), pairOf(l.Failed)}
}

func (w *wireLoad) load() sdk.Load {
	if w == nil {
		return sdk.Load{}
	}
	return sdk.Load{
		Revision: w.Revision, Started: sdk.PerColor[float64]{Blue: w.Started[0], Green: w.Started[1]},
		Peak: w.Most[0], InFlight: w.Most[1], PeakInFlight: w.Most[2], Errors: w.Errors.perColor(), Warnings: w.Warnings.perColor(),
		Drawn: sdk.PerColor[float64]{Blue: w.Drawn[0], Green: w.Drawn[1]}, P99: time.Duration(w.P99) * time.Microsecond,
		P50: time.Duration(w.P50) * time.Microsecond, Failed: w.Failed.perColor(),
	}
}

// pair contains the values for blue and green.
type pair [2]int64

func pairOf(p sdk.PerColor[int64]) pair { return pair{p.Blue, p.Green} }

func (p pair) perColor() sdk.PerColor[int64] { return sdk.PerColor[int64]{Blue: p[0], Green: p[1]} }

// marshal returns a report as JSON.
func marshal(r *sdk.Report) (string, error) {
	id := r.Identity
	color, err := id.Color.MarshalText()
	if err != nil {
		return "", err
	}
	w := wire{
		Version: wireVersion, Service: id.Service, Color: string(color), Lane: short(id.Lane), Release: short(id.Version), Host: short(id.Host),
		PID: id.PID, Boot: id.Boot, Start: millis(id.Start), Seq: r.Seq, At: millis(r.At), Origin: r.Origin, Index: r.Index,
		Problems: shortList(r.Problems), Caps: shortList(r.Caps), Leaving: r.Leaving, InLanes: shortList(r.InLanes),
	}
	for _, c := range r.Channels {
		w.Channels = append(w.Channels, wireChannel{
			Name: c.Channel, Revision: c.Revision, Hash: short(c.Hash), Converged: c.Converged, Blind: shortList(c.Blind),
			InFlight: pairOf(c.InFlight), Starts: pairOf(c.Starts), Work: worksOf(c.Work), Load: loadOf(c.Load), Undecided: c.Undecided,
			Outcomes: c.Outcomes, Tasks: shortList(c.Tasks), StrayInFlight: pairOf(c.StrayInFlight), StrayStarts: pairOf(c.StrayStarts),
		})
	}
	for _, x := range r.Uncoloured[:min(len(r.Uncoloured), maxSightings)] {
		w.Uncoloured = append(w.Uncoloured, wireSighting{short(x.Service), short(x.Address)})
	}
	w.Shared, w.Messages = shortList(r.Shared), messagesOf(r.Messages)
	w.Lines = linesOf(r.Lines)
	w.Sections, w.Traffic = r.Sections, math.Round(r.Traffic*100)/100
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(&w); err != nil {
		return "", err
	}
	return strings.TrimSuffix(b.String(), "\n"), nil
}

// unmarshal parses a report of this version or a later one.
func unmarshal(text string) (sdk.Report, error) {
	var w wire
	if err := json.Unmarshal([]byte(text), &w); err != nil {
		return sdk.Report{}, fmt.Errorf("report: %w", err)
	}
	if w.Version < 1 {
		return sdk.Report{}, fmt.Errorf("report: version %d", w.Version)
	}
	if w.Service == "" || w.Boot == "" {
		return sdk.Report{}, errors.New("report: it has no identity")
	}
	color, err := sdk.ParseColor(w.Color)
	if err != nil {
		return sdk.Report{}, fmt.Errorf("report: %w", err)
	}
	r := sdk.Report{
		Identity: sdk.Identity{
			Service: w.Service, Color: color, Lane: w.Lane, Version: w.Release, Host: w.Host, PID: w.PID, Boot: w.Boot, Start: moment(w.Start),
		},
		Seq: w.Seq, At: moment(w.At), Origin: w.Origin, Index: w.Index, Problems: w.Problems, Caps: w.Caps, Leaving: w.Leaving, InLanes: w.InLanes,
	}
	for _, c := range w.Channels {
		r.Channels = append(r.Channels, sdk.ChannelReport{
			Channel: c.Name, Revision: c.Revision, Hash: c.Hash, Converged: c.Converged, Blind: c.Blind,
			InFlight: c.InFlight.perColor(), Starts: c.Starts.perColor(), Work: works(c.Work), Load: c.Load.load(), Undecided: c.Undecided,
			Outcomes: c.Outcomes, Tasks: c.Tasks, StrayInFlight: c.StrayInFlight.perColor(), StrayStarts: c.StrayStarts.perColor(),
		})
	}
	for _, x := range w.Uncoloured {
		r.Uncoloured = append(r.Uncoloured, sdk.Sighting{Service: x[0], Address: x[1]})
	}
	r.Shared, r.Messages = w.Shared, w.Messages.messages()
	r.Lines = lines(w.Lines)
	r.Sections, r.Traffic = w.Sections, w.Traffic
	return r, nil
}

func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

func moment(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

// shortList returns the first entries of a long list and the number of the omitted ones.
func shortList(list []string) []string {
	if len(list) == 0 {
		return nil
	}
	out := make([]string, 0, min(len(list), maxList))
	for i, s := range list {
		if i == maxList-1 && len(list) > maxList {
			return append(out, fmt.Sprintf("and %d more", len(list)-i))
		}
		out = append(out, short(s))
	}
	return out
}

// short truncates a long text at a rune boundary.
func short(s string) string {
	s = strings.ToValidUTF8(s, "?")
	if len(s) <= maxText {
		return s
	}
	end := maxText - len("…")
	for !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end] + "…"
}
