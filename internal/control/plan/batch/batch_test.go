package batch

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestParseSizesGivesBatchSizes(t *testing.T) {
	for _, c := range []struct {
		text string
		all  int
		want []int // sizes of the batches until all processes are restarted
	}{
		{"doubling", 20, []int{1, 2, 4, 8, 5}},
		{"1,5", 12, []int{1, 5, 5, 1}},
		{"25%", 8, []int{2, 2, 2, 2}},
		{"1,50%", 5, []int{1, 2, 2}},
		{"10%", 3, []int{1, 1, 1}}, // at least one
	} {
		sizes, err := ParseSizes(c.text)
		if err != nil {
			t.Fatal(err)
		}
		var got []int
		for done := 0; done < c.all; done += got[len(got)-1] {
			got = append(got, min(sizes.nextBatchSize(done, c.all), c.all-done))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s of %d: got %v, want %v", c.text, c.all, got, c.want)
		}
	}
	for _, text := range []string{"", "x", "0", "1,0", "0%", "101%", "-1", "1.5", "1000000"} {
		if s, err := ParseSizes(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, s)
		}
	}
}

func TestCountReturnsNumberOfBatches(t *testing.T) {
	for _, c := range []struct {
		rule      Rule
		all, want int
	}{
		{Rule{}, 20, 5}, {Rule{}, 0, 0}, {Rule{Alive: Size{N: 18}}, 20, 11}, {Rule{Alive: Size{N: 2}}, 2, 0}, {Rule{Alive: Size{50, true}}, 1, 1},
	} {
		if got := c.rule.Count(c.all); got != c.want {
			t.Errorf("%+v of %d: got %d, want %d", c.rule, c.all, got, c.want)
		}
	}
}

func TestRuleIsReadFromYAML(t *testing.T) {
	var r Rule
	if err := yaml.Unmarshal([]byte("{sizes: [1, 5, 25%], alive: 50%}"), &r); err != nil || !reflect.DeepEqual(r, Rule{Sizes{{N: 1}, {N: 5}, {25, true}}, Size{50, true}}) {
		t.Errorf("got %v, %v", r, err)
	}
	if text, err := json.Marshal(r); err != nil || string(text) != `{"sizes":["1","5","25%"],"alive":"50%"}` {
		t.Errorf("got %s, %v", text, err)
	}
	if err := yaml.Unmarshal([]byte("{sizes: doubling}"), &r); err != nil || !slices.Equal(r.Sizes, doubling()) {
		t.Errorf("got %v, %v", r, err)
	}
	if err := yaml.Unmarshal([]byte("{sizes: fast}"), &r); err == nil || !strings.Contains(err.Error(), `"fast" is not a number of processes`) {
		t.Errorf("got %v", err)
	}
}
