package nacos

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/report/shorten"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Limits for the content of a report. A list or text that was cut is marked,
// except for observations.
const (
	maxListEntries = 16  // entries per list: blind spots of a channel, problems
	maxTextBytes   = 160 // bytes per text
	maxEntryBytes  = 640 // bytes per entry of a short list, which may be an error with its cause and remedy

	maxObservations = 64
)

const wireVersion = 1

// wireReport is the JSON form of a report. The names are short, because Nacos limits the size of
// metadata. A reader ignores unknown names.
type wireReport struct {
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

	Uncoloured []wireObservation `json:"u,omitempty"`
	Shared     []string          `json:"sh,omitempty"`
	Messages   *wireMessages     `json:"m,omitempty"`
	Lines      []wireVersionSets `json:"vl,omitempty"`
	InLanes    []string          `json:"il,omitempty"`

	Sections map[string][]json.RawMessage `json:"x,omitempty"`
	Traffic  float64                      `json:"tr,omitempty"` // two decimals

	FollowsReporting bool   `json:"f,omitempty"`
	SDK              string `json:"sv,omitempty"`

	ProblemCodes []wireCode `json:"pc,omitempty"`
}

// wireMessages contains all consumers without a limit: a consumer group migration would miss an
// omitted one.
type wireMessages struct {
	Epoch             int64               `json:"e,omitempty"`
	AcceptsCompaction bool                `json:"k,omitempty"`
	Revision          int64               `json:"r,omitempty"`
	Consumers         map[string][]string `json:"c,omitempty"` // topics by base group
}

func toWireMessages(m sdk.Messages) *wireMessages {
	if m.Revision == 0 && m.Epoch == 0 && len(m.Consumers) == 0 {
		return nil
	}
	w := &wireMessages{Epoch: m.Epoch, Revision: m.Revision, AcceptsCompaction: m.AcceptsCompaction, Consumers: map[string][]string{}}
	for _, c := range m.Consumers {
		w.Consumers[c.Group] = c.Topics
	}
	return w
}

func (w *wireMessages) messages() (m sdk.Messages) {
	if w == nil {
		return m
	}
	m.Epoch, m.Revision, m.AcceptsCompaction = w.Epoch, w.Revision, w.AcceptsCompaction
	for _, group := range slices.Sorted(maps.Keys(w.Consumers)) {
		m.Consumers = append(m.Consumers, sdk.Consumer{Group: group, Topics: w.Consumers[group]})
	}
	return m
}

// wireObservation contains service and address.
type wireObservation [2]string

type wireChannel struct {
	Name      string    `json:"n"`
	Revision  int64     `json:"r,omitempty"`
	Hash      string    `json:"h,omitempty"`
	Converged int64     `json:"c,omitempty"`
	Blind     []string  `json:"b,omitempty"`
	InFlight  colorPair `json:"i,omitzero"`
	Starts    colorPair `json:"s,omitzero"`

	Undecided int64 `json:"u,omitempty"`

	Work []wireWork `json:"w,omitempty"`
	Load *wireLoad  `json:"l,omitempty"`

	Outcomes string   `json:"o,omitempty"`
	Totals   string   `json:"ot,omitempty"`
	Tasks    []string `json:"t,omitempty"`

	NeighborOutcomes string `json:"no,omitempty"`
	NeighborTotals   string `json:"nt,omitempty"`

	TaskStarts []int64 `json:"ts,omitempty"`
	IsBraking  bool    `json:"br,omitempty"`

	StrayInFlight colorPair `json:"si,omitzero"`
	StrayStarts   colorPair `json:"ss,omitzero"`

	BlindCodes []wireCode `json:"bc,omitempty"`
}

// wireLoad contains rates with one decimal.
type wireLoad struct {
	Revision int64      `json:"r"`
	Started  [2]float64 `json:"s,omitzero"`
	Most     [3]float64 `json:"m,omitzero"` // peak, in flight, peak in flight
	Errors   colorPair  `json:"e,omitzero"`
	Warnings colorPair  `json:"w,omitzero"`
	Drawn    [2]float64 `json:"d,omitzero"`
	P99      int64      `json:"p,omitzero"` // microseconds
	P50      int64      `json:"h,omitzero"` // microseconds
	Failed   colorPair  `json:"f,omitzero"`
}

func toWireLoad(l sdk.Load) *wireLoad {
	if l == (sdk.Load{}) {
		return nil
	}
	d := func(f float64) float64 { return math.Round(f*10) / 10 }
	return &wireLoad{l.Revision, [2]float64{d(l.Started.Blue), d(l.Started.Green)}, [3]float64{d(l.Peak), d(l.InFlight), d(l.PeakInFlight)}, toColorPair(l.Errors), toColorPair(l.Warnings), [2]float64{d(l.Drawn.Blue), d(l.Drawn.Green)}, l.P99.Microseconds(), l.P50.Microseconds(), toColorPair(l.Failed)}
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

// colorPair contains the values for blue and green.
type colorPair [2]int64

func toColorPair(p sdk.PerColor[int64]) colorPair { return colorPair{p.Blue, p.Green} }

func (p colorPair) perColor() sdk.PerColor[int64] {
	return sdk.PerColor[int64]{Blue: p[0], Green: p[1]}
}

// marshal returns a report as JSON.
func marshal(r *sdk.Report) (string, error) {
	id := r.Identity
	color, err := id.Color.MarshalText()
	if err != nil {
		return "", err
	}
	w := wireReport{
		Version: wireVersion, Service: id.Service, Color: string(color), Lane: truncateText(id.Lane), Release: truncateText(id.Version), Host: truncateText(id.Host),
		PID: id.PID, Boot: id.Boot, Start: toUnixMillis(id.Start), Seq: r.Seq, At: toUnixMillis(r.At), Origin: r.Origin, Index: r.Index,
		Caps: r.Caps, Leaving: r.Leaving, InLanes: truncateList(r.InLanes),
	}
	w.Problems, w.ProblemCodes = toWireTexts(r.Problems)
	for _, c := range r.Channels {
		blind, blindCodes := toWireTexts(c.Blind)
		w.Channels = append(w.Channels, wireChannel{
			Name: c.Channel, Revision: c.Revision, Hash: truncateText(c.Hash), Converged: c.Converged, Blind: blind, BlindCodes: blindCodes,
			InFlight: toColorPair(c.InFlight), Starts: toColorPair(c.Starts), Work: toWireWork(c.Work), Load: toWireLoad(c.Load), Undecided: c.Undecided, IsBraking: c.IsBraking,
			NeighborOutcomes: c.NeighborOutcomes, NeighborTotals: c.NeighborTotals,
			Outcomes: c.Outcomes, Totals: c.Totals, Tasks: truncateList(c.Tasks), TaskStarts: c.TaskStarts, StrayInFlight: toColorPair(c.StrayInFlight), StrayStarts: toColorPair(c.StrayStarts),
		})
	}
	for _, x := range r.Uncoloured[:min(len(r.Uncoloured), maxObservations)] {
		w.Uncoloured = append(w.Uncoloured, wireObservation{truncateText(x.Service), truncateText(x.Address)})
	}
	w.Shared, w.Messages = truncateList(r.Shared), toWireMessages(r.Messages)
	w.Lines, w.FollowsReporting, w.SDK = toWireVersionSets(r.Lines), r.FollowsReporting, truncateText(r.SDK)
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
	var w wireReport
	if err := json.Unmarshal([]byte(text), &w); err != nil {
		return sdk.Report{}, fmt.Errorf("report: %w", err)
	}
	if w.Version < 1 {
		return sdk.Report{}, textBadReportVersion.NewError(w.Version)
	}
	if w.Service == "" || w.Boot == "" {
		return sdk.Report{}, textAnonymous.NewError()
	}
	color, err := sdk.ParseColor(w.Color)
	if err != nil {
		return sdk.Report{}, fmt.Errorf("report: %w", err)
	}
	r := sdk.Report{
		Identity: sdk.Identity{
			Service: w.Service, Color: color, Lane: w.Lane, Version: w.Release, Host: w.Host, PID: w.PID, Boot: w.Boot, Start: fromUnixMillis(w.Start),
		},
		Seq: w.Seq, At: fromUnixMillis(w.At), Origin: w.Origin, Index: w.Index, Problems: fromWireTexts(w.Problems, w.ProblemCodes), Caps: w.Caps, Leaving: w.Leaving, InLanes: w.InLanes,
	}
	for _, c := range w.Channels {
		r.Channels = append(r.Channels, sdk.ChannelReport{
			Channel: c.Name, Revision: c.Revision, Hash: c.Hash, Converged: c.Converged, Blind: fromWireTexts(c.Blind, c.BlindCodes),
			InFlight: c.InFlight.perColor(), Starts: c.Starts.perColor(), Work: fromWireWork(c.Work), Load: c.Load.load(), Undecided: c.Undecided, IsBraking: c.IsBraking,
			NeighborOutcomes: c.NeighborOutcomes, NeighborTotals: c.NeighborTotals,
			Outcomes: c.Outcomes, Totals: c.Totals, Tasks: c.Tasks, TaskStarts: c.TaskStarts, StrayInFlight: c.StrayInFlight.perColor(), StrayStarts: c.StrayStarts.perColor(),
		})
	}
	for _, x := range w.Uncoloured {
		r.Uncoloured = append(r.Uncoloured, sdk.Sighting{Service: x[0], Address: x[1]})
	}
	r.Shared, r.Messages = w.Shared, w.Messages.messages()
	r.Lines, r.FollowsReporting, r.SDK = fromWireVersionSets(w.Lines), w.FollowsReporting, w.SDK
	r.Sections, r.Traffic = w.Sections, w.Traffic
	return r, nil
}

func toUnixMillis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

func fromUnixMillis(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

// truncateList returns the first entries of a long list and the number of the omitted ones. The entries share the bytes
// of a full list.
func truncateList(list []string) []string {
	if len(list) == 0 {
		return nil
	}
	out := make([]string, 0, min(len(list), maxListEntries))
	for i, s := range list {
		if i == maxListEntries-1 && len(list) > maxListEntries {
			return append(out, textAndMore.New(len(list)-i).String())
		}
		out = append(out, shorten.Middle(s, min(maxEntryBytes, maxListEntries*maxTextBytes/cap(out))))
	}
	return out
}

// truncateText truncates a long text at a rune boundary.
func truncateText(s string) string {
	s = strings.ToValidUTF8(s, "?")
	if len(s) <= maxTextBytes {
		return s
	}
	end := maxTextBytes - len("…")
	for !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end] + "…"
}
