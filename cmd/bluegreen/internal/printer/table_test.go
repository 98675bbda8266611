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

func TestChineseCharactersTakeTwoColumns(t *testing.T) {
	long := strings.Repeat("长", 55)
	for _, tt := range []struct {
		rows [][]string
		want string
	}{
		{[][]string{{"BY", "NOTE"}, {"张三（运维）", "回滚"}, {"ann", "ok"}}, "BY            NOTE\n张三（运维）  回滚\nann           ok\n"},
		{[][]string{{"BY", "AT", "NOTE"}, {"张三（运维）", "1", long}, {"ann", "2", "ok"}}, "BY            AT  NOTE\n张三（运维）  1\n    NOTE:\n      " + long + "\nann           2   ok\n"},
	} {
		var out strings.Builder
		if WriteTable(&out, tt.rows); out.String() != tt.want {
			t.Errorf("got\n%swant\n%s", &out, tt.want)
		}
	}
	if got, want := FitToTerminal("a回滚回滚", 7, 0), "a回滚…"+ClearToLineEnd+"\n"; got != want {
		t.Errorf("cut to 7 columns: got %q, want %q", got, want)
	}
}
