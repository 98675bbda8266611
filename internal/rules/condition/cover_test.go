package condition

import (
	"fmt"
	"slices"
	"testing"

	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestImplies(t *testing.T) {
	for _, tt := range []struct {
		these, others string
		want          bool
	}{
		{"{attribute: a, in: [x]}", "{attribute: a, in: [x, y]}", true},
		{"{attribute: a, in: [x, z]}", "{attribute: a, in: [x, y]}", false},
		{"{attribute: a, in: [x]}", "{attribute: b, in: [x]}", false},
		{"{attribute: a, in: [qa-1]}", "{attribute: a, prefix: qa-}", true},
		{"{attribute: a, prefix: qa-1}", "{attribute: a, prefix: qa-}", true},
		{"{attribute: a, prefix: qa-}", "{attribute: a, prefix: qa-1}", false},
		{"{attribute: a, number: {from: 5, below: 6}}", "{attribute: a, number: {from: 5}}", true},
		{"{attribute: a, network: [10.1.0.0/16]}", "{attribute: a, network: [10.0.0.0/8]}", true},
		{"{attribute: a, thousandths: 30}", "{attribute: a, thousandths: 50}", true},
		{"{attribute: a, percent: 10}", "{attribute: a, percent: 20}", false}, // each rule selects by its own salt
		{"{attribute: a, in: [x]}", "{attribute: a, percent: 100}", true},
		{"{attribute: a, in: ['']}", "{attribute: a, percent: 100}", false}, // an empty value has no place on the scale
		{"{attribute: a, in: [x, '']}", "{attribute: a, percent: 100}", false},
		{"{attribute: a, glob: '*'}", "{attribute: a, percent: 100}", false},
		{"{attribute: a, glob: '?'}", "{attribute: a, percent: 100}", true},
		{"{attribute: a, list: friends}", "{attribute: a, percent: 100}", true},
		{"{attribute: a, percent: 10}", "{attribute: a, percent: 100}", true},
		{"{chance: 10}", "{chance: 10}", false},
		{"{attribute: a, in: [x]}", "{chance: 100}", true},
		{"{attribute: a, list: friends}", "{attribute: a, list: friends}", true},
		{"{all: [{attribute: a, in: [x]}, {attribute: b, in: [y]}]}", "{attribute: b, in: [y]}", true},
		{"{attribute: b, in: [y]}", "{all: [{attribute: a, in: [x]}, {attribute: b, in: [y]}]}", false},
		{"{any: [{attribute: a, in: [x]}, {attribute: a, in: [y]}]}", "{attribute: a, in: [x, y]}", true},
		{"{not: {attribute: a, in: [x, y]}}", "{not: {attribute: a, in: [x]}}", true},
	} {
		if got := impliesAll([]Condition{parseCondition(t, tt.these)}, []Condition{parseCondition(t, tt.others)}); got != tt.want {
			t.Errorf("%s implies %s: %v, want %v", tt.these, tt.others, got, tt.want)
		}
	}
}

func TestNeverDetectsUnsatisfiableConditions(t *testing.T) {
	for text, never := range map[string]bool{
		"{all: [{attribute: a, in: [x]}, {attribute: a, in: [y]}]}":                               true,
		"{all: [{attribute: a, in: [x]}, {attribute: b, in: [y]}]}":                               false,
		"{all: [{attribute: a, prefix: x}, {all: [{attribute: a, prefix: y}]}]}":                  true,
		"{all: [{attribute: a, number: {below: 5}}, {attribute: a, number: {from: 5}}]}":          true,
		"{all: [{attribute: a, in: [x]}, {not: {attribute: a, prefix: x}}]}":                      true,
		"{any: [{all: [{attribute: a, in: [x]}, {attribute: a, in: [y]}]}]}":                      true,
		"{any: [{all: [{attribute: a, in: [x]}, {attribute: a, in: [y]}]}, {chance: 5}]}":         false,
		"{all: [{attribute: a, in: [x]}, {attribute: a, list: friends}, {chance: 1}]}":            false,
		"{all: [{attribute: a, percent: 1}, {attribute: a, in: [x]}, {attribute: a, glob: '*'}]}": false,
	} {
		if got := Never([]Condition{parseCondition(t, text)}); got.IsZero() == never {
			t.Errorf("%s: %q, want one: %v", text, got, never)
		}
	}
}

// genSmallCondition returns conditions over few values, so that they often overlap.
func genSmallCondition(depth int) *rapid.Generator[Condition] {
	return rapid.Custom(func(t *rapid.T) Condition {
		kinds := 6
		if depth > 0 {
			kinds = 9
		}
		c := Condition{Attribute: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "attribute")}
		kind := rapid.IntRange(0, kinds-1).Draw(t, "kind")
		if kind > 5 {
			kids := rapid.SliceOfN(genSmallCondition(depth-1), 1, 3).Draw(t, "kids")
			return []Condition{{All: kids}, {Any: kids}, {Not: &kids[0]}}[kind-6]
		}
		switch kind {
		case 0:
			c.In = rapid.SliceOfNDistinct(rapid.SampledFrom(allTestValues), 1, 3, rapid.ID).Draw(t, "in")
		case 1:
			c.Prefix = rapid.SampledFrom([]string{"1", "2", "10", "x"}).Draw(t, "prefix")
		case 2:
			from := rapid.IntRange(0, 30).Draw(t, "from")
			c.Number = &Between{From: []string{"", "0", "1", "10", "20"}[from%5], Below: []string{"21", "30", "100"}[from%3]}
		case 3:
			c.Thousandths = rapid.SampledFrom([]int{1, 2, 11, 1000}).Draw(t, "thousandths")
		case 4:
			c.Percent = rapid.SampledFrom([]float64{30, 100}).Draw(t, "percent")
		case 5:
			c.Glob = rapid.SampledFrom([]string{"*", "1*", "??"}).Draw(t, "glob")
		}
		return c
	})
}

var allTestValues = []string{"", "0", "1", "2", "10", "11", "20", "100", "x", "xy"}

// TestImpliesAndNeverAreSound: the results are correct for every request.
func TestImpliesAndNeverAreSound(t *testing.T) {
	var requests []*Request
	for _, a := range append(slices.Clip(allTestValues), "absent") {
		for _, b := range append(slices.Clip(allTestValues), "absent") {
			kv := []string{"a", a, "b", b}
			if a == "absent" {
				kv[0] = ""
			}
			if b == "absent" {
				kv[2] = ""
			}
			requests = append(requests, request(kv...))
		}
	}
	// meets returns for each request whether it matches the condition in a rule with the salt.
	meets := func(c Condition, salt string) []bool {
		test, all := compile(t, salt, c), make([]bool, len(requests))
		for i, r := range requests {
			all[i] = test.Ask(&Request{Attributes: r.Attributes}, &Values{}) == Yes
		}
		return all
	}
	implied, never := 0, 0
	property.Check(t, func(t *rapid.T) {
		conditions := rapid.SliceOfN(genSmallCondition(1), 20, 20).Draw(t, "conditions")
		these, others := make([][]bool, len(conditions)), make([][]bool, len(conditions))
		for i, c := range conditions {
			these[i], others[i] = meets(c, "one rule"), meets(c, "another")
			if why := Never([]Condition{c}); !why.IsZero() {
				if never++; slices.Contains(these[i], true) {
					t.Fatalf("%+v holds, but: %s", c, why)
				}
			}
		}
		for i, x := range conditions {
			for j, y := range conditions {
				if why := Never([]Condition{x, y}); !why.IsZero() {
					never++
					for k := range requests {
						if these[i][k] && these[j][k] {
							t.Fatalf("request %d meets %+v and %+v, but: %s", k, x, y, why)
						}
					}
				}
				if !impliesAll([]Condition{x}, []Condition{y}) {
					continue
				}
				implied++
				for k := range requests {
					if these[i][k] && !others[j][k] {
						t.Fatalf("request %d meets %+v, but not %+v", k, x, y)
					}
				}
			}
		}
	})
	if implied < 100 || never < 10 {
		t.Errorf("only %d times implied and %d times never: too few to mean anything", implied, never)
	}
}

// FuzzCondition: any condition in a document is either rejected or can be evaluated.
func FuzzCondition(f *testing.F) {
	for _, text := range []string{"{attribute: a, in: [x]}", "{not: {attribute: a, match: '^1'}}", "{attribute: a, version: {from: 1.2}}", "{chance: 5}", "{attribute: a, glob: '[a-'}"} {
		f.Add(text, "x")
	}
	f.Fuzz(func(t *testing.T, text, value string) {
		var c Condition
		if err := unmarshal(text, &c); err != nil || validationErrors(c) != "" {
			return
		}
		test := compile(t, "", c)
		r := request("a", value)
		test.Ask(r, &Values{})
		test.Explain(r)
		Never([]Condition{c})
	})
}

// unmarshal turns a panic of the YAML reader into an error, like package sdk.
func unmarshal(text string, into *Condition) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
	}()
	return yaml.Unmarshal([]byte(text), into)
}

// impliesAll reports whether every request that matches all of these conditions also matches all of
// the others. It handles the common cases and returns false if it cannot decide.
func impliesAll(these, others []Condition) bool {
	return implicationChecker{}.implies(&Condition{All: these}, &Condition{All: others})
}
