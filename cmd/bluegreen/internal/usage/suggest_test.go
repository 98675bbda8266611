package usage

import "testing"

func TestDidYouMean(t *testing.T) {
	known := []string{"get", "history", "settings", "share", "status"}
	for word, want := range map[string]string{
		"hisotry": "; did you mean history?", "staus": "; did you mean status?", "shraes": "; did you mean share?", "sett": "; did you mean settings?", "x": "", "": "", "gte": "; did you mean get?",
	} {
		if got := suggestSimilarWords(word, known); got != want {
			t.Errorf("%q: got %q, want %q", word, got, want)
		}
	}
}
