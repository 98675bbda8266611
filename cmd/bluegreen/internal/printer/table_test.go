package printer

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestTableFitsAndKeepsAllWords(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		rows, want := make([][]string, 3), []string{}
		for i := range rows {
			for range 1 + seed%8 {
				var words []string
				for range random.IntN(20) {
					words = append(words, strings.Repeat("ä", 1+random.IntN(12)))
				}
				rows[i], want = append(rows[i], strings.Join(words, " ")), append(want, words...)
			}
		}
		var out strings.Builder
		WriteTable(&out, rows)
		slices.Sort(want)
		if got := slices.Sorted(strings.FieldsSeq(out.String())); !slices.Equal(got, want) || longest(strings.Split(out.String(), "\n")) > 120 {
			t.Fatalf("seed %d: want the words of %q within 120 columns, got\n%s", seed, rows, &out)
		}
	}
}
