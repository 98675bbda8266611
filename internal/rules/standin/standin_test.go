package standin

import (
	"errors"
	"testing"
	"time"
)

// Each letter is one read: v is vacant, m has a member, e has failed. Upper case means a stand-in.
func TestVacancy(t *testing.T) {
	for _, reads := range []string{"vvvvvVVm", "vvvvmvvvvvV", "vvvvevvvvvV", "vvvvvVEEVm"} {
		var v Vacancy
		for i, read := range reads {
			var err error
			if read == 'e' || read == 'E' {
				err = errors.New("unreachable")
			}
			got := v.Observe(time.Unix(1, 0).Add(time.Duration(i)*CheckInterval), read != 'm', err)
			if want := read < 'a'; got != want {
				t.Errorf("%s, read %d: got %t, want %t", reads, i, got, want)
			}
		}
	}
}
