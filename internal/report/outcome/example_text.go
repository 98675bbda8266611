package outcome

import (
	"cmp"
	"encoding/base64"
	"slices"
	"time"
)

// The examples follow the last operation in the text of the totals, where earlier readers skip them:
//
//	examples = count *set
//	set      = kind colour length name mark-kind length name requests count *example
//	example  = unix-seconds trace-state length id

const (
	// maxExamplesBytes limits the text of the examples. minExamplesBytes is enough for one set with a usual name.
	minExamplesBytes, maxExamplesBytes = 180, 1024
	// minHistoryBytes is the space that examples leave to the history.
	minHistoryBytes = 1250
	// frequentPart is the part of an operation's requests from which a report without spare space has their examples.
	frequentPart = 0.05
)

func (w *writer) putExampleSet(s ExampleSet) {
	w.putNumbers(int64(s.Kind), int64(s.Color))
	w.putName(s.Name[:min(len(s.Name), maxTotalsNameBytes)])
	w.putNumbers(int64(s.Result.Kind))
	w.putName(s.Result.Name[:min(len(s.Result.Name), maxTotalsNameBytes)])
	w.putNumbers(s.Count, int64(len(s.Examples)))
	for _, e := range s.Examples {
		w.putNumbers(e.At.Unix(), int64(e.Trace.State))
		w.putName(string(e.Trace.ID[:]))
	}
}

func (w *writer) putExamples(sets []ExampleSet) {
	w.putNumbers(int64(len(sets)))
	for _, s := range sets {
		w.putExampleSet(s)
	}
}

// readExamples returns nil for bytes that it cannot read, because the counts before them are still valid.
func (r *reader) readExamples() (sets []ExampleSet) {
	for range r.readCount(maxExampleSets) {
		s := ExampleSet{Key: Key{Kind(r.readNumber(255)), Color(r.readNumber(colorCount - 1)), makePrintable(r.readName(maxTotalsNameBytes))}}
		s.Result = Mark{MarkKind(r.readNumber(255)), makePrintable(r.readName(maxTotalsNameBytes))}
		s.Count = r.readNumber(maxCount)
		for range r.readCount(MaxExamples) {
			const maxSeconds = 1 << 36 // a year with four digits
			e := Example{At: time.Unix(r.readNumber(maxSeconds), 0)}
			e.Trace.State = TraceState(r.readNumber(int64(Sampled)))
			copy(e.Trace.ID[:], r.readName(len(e.Trace.ID)))
			s.Examples = append(s.Examples, e)
		}
		sets = append(sets, s)
	}
	if r.hasError {
		return nil
	}
	return sets
}

// rankedSet is a set with the part of its operation's requests that have its result.
type rankedSet struct {
	ExampleSet
	part float64
}

// rankExamples sorts failures first, and among them those that are many and a large part of their operation.
func (t Totals) rankExamples(sets []ExampleSet) (ranked []rankedSet) {
	if len(sets) == 0 {
		return nil
	}
	ended := map[Key]int64{}
	for i := range t.Operations {
		o := &t.Operations[i]
		ended[Key{o.Kind.Base(), o.Color, o.Name}] += o.Sum(Ended).All()
		ended[Key{Kind: Attempt, Color: o.Color}] += o.Sum(Ended).All() // any request may make the attempts
	}
	for _, s := range sets {
		k := s.Key
		if k.Kind == Attempt {
			k.Name = ""
		}
		ranked = append(ranked, rankedSet{s, float64(s.Count) / float64(max(s.Count, ended[k]))})
	}
	slices.SortFunc(ranked, func(a, b rankedSet) int {
		return cmp.Or(cmp.Compare(boolNumber(b.Result.IsFailure()), boolNumber(a.Result.IsFailure())),
			cmp.Compare(b.part*float64(b.Count), a.part*float64(a.Count)),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Color, b.Color), cmp.Compare(a.Result.Name, b.Result.Name))
	})
	return ranked
}

// addExamples returns the text of the totals with examples. They may enlarge the text up to so many bytes. A brief
// or full report has only examples of frequent failures, and a full one drops the names of rare operations for them.
func (t Totals) addExamples(text string, ranked []rankedSet, most int) string {
	room := min(most-len(text), maxExamplesBytes)
	if t.IsBrief || room < minExamplesBytes {
		ranked = slices.DeleteFunc(ranked, func(s rankedSet) bool { return !s.Result.IsFailure() || s.part < frequentPart })
	}
	if t.IsBrief {
		room = min(room, minExamplesBytes)
	} else {
		room = max(room, minExamplesBytes)
	}
	left := base64.RawStdEncoding.DecodedLen(max(room, 0)) - 1 // the number of sets takes one byte
	for _, s := range ranked {
		for ; len(s.Examples) > 0; s.Examples = s.Examples[:len(s.Examples)-1] {
			var w writer
			if w.putExampleSet(s.ExampleSet); len(w) <= left {
				t.Examples, left = append(t.Examples, s.ExampleSet), left-len(w)
				break
			}
		}
	}
	if t.Examples == nil {
		return text
	}
	return cmp.Or(t.encodeWithinLimit(max(most, len(text))), text)
}
