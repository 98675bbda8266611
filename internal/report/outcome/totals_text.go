package outcome

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
)

// The text of totals is base64 without padding. The bytes are unsigned varints:
//
//	totals    = version share-blue share-green truncated brief gauge gauge count *user count *operation [examples [count *test]]
//	gauge     = at-step now peak
//	user      = colour is-failure user count
//	operation = kind colour shared length name late stuck count *tally
//	tally     = mark [kind length name] earlier settled recent
//	test      = kind colour has-succeeded shared length name
//
// shared is the number of bytes that a name takes from the start of the previous one. mark is an index
// into the marks so far; the next free index is followed by its definition. A reader skips operations of
// unknown kinds, and all bytes after the tests.
const totalsVersion = 1

// maxTotalsNameBytes limits the names of operations and marks.
const maxTotalsNameBytes = 160

type writer []byte

func (w *writer) putNumbers(numbers ...int64) {
	for _, n := range numbers {
		*w = binary.AppendUvarint(*w, uint64(max(0, n)))
	}
}

func (w *writer) putName(name string) {
	w.putNumbers(int64(len(name)))
	*w = append(*w, name...)
}

// putNameAfter writes a name without the start that it shares with the previous one. It returns the name as a reader gets it.
func (w *writer) putNameAfter(previous, name string) string {
	name = name[:min(len(name), maxTotalsNameBytes)]
	shared := 0
	for shared < min(len(name), len(previous)) && name[shared] == previous[shared] {
		shared++
	}
	w.putNumbers(int64(shared))
	w.putName(name[shared:])
	return name
}

func (w *writer) putTests(tests []Test) {
	if len(tests) == 0 {
		return
	}
	w.putNumbers(int64(len(tests)))
	previous := ""
	for _, t := range tests {
		w.putNumbers(int64(t.Kind), int64(t.Color), boolNumber(t.HasSucceeded))
		previous = w.putNameAfter(previous, t.Name)
	}
}

func boolNumber(is bool) int64 {
	if is {
		return 1
	}
	return 0
}

// Text returns the totals in the form of the agent report.
func (t Totals) Text() string {
	var w writer
	w.putNumbers(totalsVersion, int64(t.Share[1]), int64(t.Share[2]), boolNumber(t.IsTruncated), boolNumber(t.IsBrief),
		t.Heap.AtStep, t.Heap.Now, t.Heap.Peak, t.Goroutines.AtStep, t.Goroutines.Now, t.Goroutines.Peak, int64(len(t.Users)))
	for _, u := range t.Users {
		w.putNumbers(int64(u.Color), boolNumber(u.IsFailure), int64(u.User), u.Count)
	}
	w.putNumbers(int64(len(t.Operations)))
	var marks []Mark
	previous := ""
	for _, o := range t.Operations {
		w.putNumbers(int64(o.Kind), int64(o.Color))
		previous = w.putNameAfter(previous, o.Name)
		w.putNumbers(o.Late, o.Stuck, int64(len(o.Marks)))
		for _, m := range o.Marks {
			if i := slices.Index(marks, m.Mark); i >= 0 {
				w.putNumbers(int64(i))
			} else {
				w.putNumbers(int64(len(marks)), int64(m.Kind))
				w.putName(m.Name[:min(len(m.Name), maxTotalsNameBytes)])
				marks = append(marks, m.Mark)
			}
			w.putNumbers(m.Earlier, m.Settled, m.Recent)
		}
	}
	if len(t.Examples)+len(t.Tests) > 0 {
		w.putExamples(t.Examples)
	}
	w.putTests(t.Tests)
	return base64.RawStdEncoding.EncodeToString(w)
}

// ParseTotals reads the result of [Totals.Text]. Its errors wrap [errMalformed].
func ParseTotals(text string) (t Totals, err error) {
	data, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		return Totals{}, fmt.Errorf("%w: %w", errMalformed, err)
	}
	r := &reader{data: data}
	if v := r.readNumber(maxCount); v != totalsVersion {
		return Totals{}, fmt.Errorf("%w: unsupported format version %d, want %d", errMalformed, v, totalsVersion)
	}
	t.Share[1], t.Share[2], t.IsTruncated = int(r.readNumber(math.MaxInt32)), int(r.readNumber(math.MaxInt32)), r.readNumber(1) == 1
	t.IsBrief = r.readNumber(1) == 1
	for _, g := range []*Gauge{&t.Heap, &t.Goroutines} {
		*g = Gauge{r.readNumber(maxCount), r.readNumber(maxCount), r.readNumber(maxCount)}
	}
	for range r.readCount(2 * colorCount * maxUsers) {
		t.Users = append(t.Users, UserCount{Color(r.readNumber(colorCount - 1)), r.readNumber(1) == 1, uint16(r.readNumber(math.MaxUint16)), r.readNumber(maxCount)})
	}
	marks, name := make([]Mark, 0, 16), ""
	count := r.readCount(len(r.data))
	t.Operations = slices.Grow(t.Operations, min(count, maxTotalledOperations))
	for range count {
		o := Operation{Kind: Kind(r.readNumber(255)), Color: Color(r.readNumber(colorCount - 1))}
		name = r.readNameAfter(name)
		o.Name, o.Late, o.Stuck = makePrintable(name), r.readNumber(maxCount), r.readNumber(maxCount)
		o.Marks = make([]MarkTally, r.readCount(256))
		for i := range o.Marks {
			at := int(r.readNumber(int64(min(len(marks), 255))))
			if at == len(marks) {
				marks = append(marks, Mark{MarkKind(r.readNumber(255)), makePrintable(r.readName(maxTotalsNameBytes))})
			}
			o.Marks[i] = MarkTally{marks[at], Tally{r.readNumber(maxCount), r.readNumber(maxCount), r.readNumber(maxCount)}}
		}
		if o.Kind.Base() <= Job {
			t.Operations = append(t.Operations, o)
		}
	}
	if r.hasError {
		return Totals{}, fmt.Errorf("%w: a number is missing or out of range", errMalformed)
	}
	t.Examples = r.readExamples()
	t.Tests = r.readTests()
	return t, nil
}

// readTests returns nil for bytes that it cannot read, like [reader.readExamples].
func (r *reader) readTests() (tests []Test) {
	name := ""
	for range r.readCount(colorCount * maxTotalledOperations) {
		t := Test{Key{Kind: Kind(r.readNumber(255)), Color: Color(r.readNumber(colorCount - 1))}, r.readNumber(1) == 1}
		name = r.readNameAfter(name)
		if t.Name = makePrintable(name); t.Kind <= Job {
			tests = append(tests, t)
		}
	}
	if r.hasError {
		return nil
	}
	return tests
}

func (r *reader) readNameAfter(previous string) string {
	shared := previous[:r.readNumber(int64(len(previous)))]
	return shared + r.readName(maxTotalsNameBytes-len(shared))
}

func (r *reader) readName(most int) (name string) {
	n := r.readCount(most)
	if n > len(r.data) {
		r.data, r.hasError = nil, true
		return ""
	}
	name, r.data = string(r.data[:n]), r.data[n:]
	return name
}
