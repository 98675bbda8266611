package unknown

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// earlier and later are one document in two versions.
type earlier struct {
	Revision int `yaml:"revision"`
	State    struct {
		Status string `yaml:"status"`
		At     int    `yaml:"at"`
	} `yaml:"state"`
	Facts struct {
		Down []string `yaml:"down,omitempty"`
	} `yaml:"facts,omitempty"`
	Zero  *earlierEntry           `yaml:"zero,omitempty"`
	Log   []earlierEntry          `yaml:"log,omitempty"`
	Lanes map[string]earlierEntry `yaml:"lanes,flow,omitempty"`
}

type earlierEntry struct {
	By string `yaml:"by"`
}

type later struct {
	Revision int `yaml:"revision"`
	State    struct {
		Status string `yaml:"status"`
		At     int    `yaml:"at"`
		Tries  int    `yaml:"tries,omitempty" describes:"state.at"`
	} `yaml:"state"`
	Facts struct {
		Down []string `yaml:"down,omitempty"`
		Cost int      `yaml:"cost,omitempty"`
	} `yaml:"facts,omitempty" describes:"facts,zero.by"`
	Zero  *laterEntry           `yaml:"zero,omitempty"`
	Log   []laterEntry          `yaml:"log,omitempty"`
	Lanes map[string]laterEntry `yaml:"lanes,flow,omitempty"`
	Next  string                `yaml:"next,omitempty"`
}

type laterEntry struct {
	earlierEntry `yaml:",inline"`

	Team string `yaml:"team,omitempty"`
}

const laterText = `revision: 1
state: {status: running, at: 3, tries: 2}
facts: {cost: 7}
zero: {by: ann, team: z}
log: [{by: ann, team: a}, {by: bob}, {by: cy, team: c}]
lanes: {x: {by: ann, team: x}, b: {by: ann, team: b}}
next: promote
`

func read[T any](t *testing.T, text string) (*T, Fields) {
	t.Helper()
	v := new(T)
	fields, err := Unmarshal(text, v)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return v, fields
}

func rewrite[T any](t *testing.T, text string, edit func(*T)) string {
	t.Helper()
	v, fields := read[T](t, text)
	edit(v)
	next, err := yaml.Marshal(fields.AddTo(v))
	if err != nil {
		t.Fatal(err)
	}
	return string(next)
}

func TestLaterVersionTrustsAKeptFieldUntilItsSubjectChanges(t *testing.T) {
	for name, tt := range map[string]struct {
		edit func(*earlier)
		want func(*later)
	}{
		"nothing": {func(*earlier) {}, func(*later) {}},
		"another field of the struct": {
			func(d *earlier) { d.State.Status = "paused" },
			func(d *later) { d.State.Status, d.Next, d.Zero.Team = "paused", "", "" },
		},
		"the field in the tag": {
			func(d *earlier) { d.State.At = 4 },
			func(d *later) { d.State.At, d.State.Tries, d.Next, d.Zero.Team = 4, 0, "", "" },
		},
		"a part of the field in the parent's tag": {
			func(d *earlier) { d.Facts.Down = []string{"order"} },
			func(d *later) { d.Facts.Down, d.Facts.Cost, d.Next, d.Zero.Team = []string{"order"}, 0, "", "" },
		},
		"the struct around the field in the tag": {
			func(d *earlier) { d.Zero = nil },
			func(d *later) { d.Zero, d.Facts.Cost, d.Next = nil, 0, "" },
		},
		"entries": {
			func(d *earlier) { d.Log, d.Lanes["x"] = append(d.Log[1:], earlierEntry{"di"}), earlierEntry{"bob"} },
			func(d *later) {
				d.Log, d.Lanes["x"] = append(d.Log[1:], laterEntry{earlierEntry{"di"}, ""}), laterEntry{earlierEntry{"bob"}, ""}
				d.Next, d.Zero.Team = "", ""
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			want, _ := read[later](t, laterText)
			tt.want(want)
			text := rewrite(t, laterText, tt.edit)
			for range 2 { // a second writer changes nothing, and must not hide what the first one has done
				if got, _ := read[later](t, text); !reflect.DeepEqual(got, want) {
					t.Errorf("got %+v, want %+v, from\n%s", got, want, text)
				}
				for _, field := range []string{"tries: 2", "cost: 7", "next: promote", "team: b", "team: c"} {
					if !strings.Contains(text, field) {
						t.Errorf("%q is gone:\n%s", field, text)
					}
				}
				text = rewrite(t, text, func(*earlier) {})
			}
			if text = rewrite(t, text, func(*later) {}); strings.Contains(text, noteKey) {
				t.Errorf("a version that knows all fields has left the note:\n%s", text)
			}
		})
	}
}

func TestNames(t *testing.T) {
	_, fields := read[earlier](t, rewrite(t, laterText, func(*earlier) {}))
	got := slices.Sorted(slices.Values(fields.Names()))
	want := []string{"facts.cost", "lanes.b.team", "lanes.x.team", "log[0].team", "log[2].team", "next", "state.tries", "zero.team"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// wrapped is stored in the shape of another type.
type wrapped struct{ by string }

func (w wrapped) MarshalYAML() (any, error) { return earlierEntry{w.by}, nil }

func TestNamesFollowTheStoredShape(t *testing.T) {
	type document struct {
		Event wrapped
		Open  struct {
			Rest map[string]any `yaml:",inline"`
		}
	}
	var tree yaml.Node
	if err := yaml.Unmarshal([]byte("{event: {by: ann, team: a}, open: {team: b}}"), &tree); err != nil {
		t.Fatal(err)
	}
	if got := Names(&tree, reflect.TypeFor[document]()); !slices.Equal(got, []string{"event.team"}) {
		t.Errorf("got %q, want only event.team", got)
	}
}

func TestDocumentWithoutUnknownFieldsIsEncodedAsItIs(t *testing.T) {
	if v, fields := read[later](t, laterText); fields.AddTo(v) != any(v) {
		t.Errorf("got the unknown fields %q, want none", fields.Names())
	}
}

// Both versions write in a random order. The later one stores in each field what it describes, so a wrong value shows.
func TestNoOutdatedFieldPassesForCurrent(t *testing.T) {
	for seed := range uint64(50) {
		random, text, wantsTries := rand.New(rand.NewPCG(seed, 0)), "revision: 1", false
		for range 20 {
			at, status := 1+random.IntN(3), []string{"running", "paused"}[random.IntN(2)]
			if random.IntN(3) == 0 {
				wantsTries = true
				text = rewrite(t, text, func(d *later) {
					d.State.At, d.State.Status, d.State.Tries, d.Next = at, status, at, status
					d.Log = append(d.Log, laterEntry{earlierEntry{status}, status})
				})
			} else {
				text = rewrite(t, text, func(d *earlier) {
					wantsTries = wantsTries && d.State.At == at
					d.State.At, d.State.Status, d.Log = at, status, d.Log[min(len(d.Log), random.IntN(2)):]
				})
			}
			got, _ := read[later](t, text)
			isWrong := func(e laterEntry) bool { return e.Team != e.By }
			if (got.State.Tries == at) != wantsTries || !wantsTries && got.State.Tries != 0 || got.Next != "" && got.Next != status || slices.ContainsFunc(got.Log, isWrong) {
				t.Fatalf("seed %d: got %+v from\n%s", seed, got, text)
			}
		}
	}
}

// Whatever a document has, a rewrite changes no known field, and keeps the document readable.
func FuzzRewrite(f *testing.F) {
	for _, seed := range []string{
		laterText, "a: &x [1]\nb: *x\nfacts: {c: *x}", "<<: {revision: 2, a: 1}\nb:", "kept: 1\na: 1", "kept: {fields: [state.at.x, zero.by, a], changed: [a]}\na: 1",
		"lanes: {<<: {a: {by: b}}, c: {team: d}}", "log: [~, {team: a}]", "lanes:\n  a:\n    team: |\n      x # y\n    b:\n",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var tree yaml.Node
		v := &earlier{}
		if yaml.Unmarshal([]byte(text), &tree) != nil || tree.Decode(v) != nil {
			return
		}
		fields := Collect(&tree, v)
		v.Revision++
		plain, plainErr := yaml.Marshal(v)
		whole, err := yaml.Marshal(fields.AddTo(v))
		var got, want earlier
		if plainErr != nil || yaml.Unmarshal(plain, &want) != nil {
			return
		}
		if err == nil {
			err = yaml.Unmarshal(whole, &got)
		}
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v, want %+v, from\n%s", got, err, want, whole)
		}
	})
}
