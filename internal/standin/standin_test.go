package standin

import (
	"errors"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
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

func TestIsAllowed(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*sdk.Channel)
		want   bool
	}{
		"with a share":    {func(*sdk.Channel) {}, true},
		"without a share": {func(ch *sdk.Channel) { ch.Share.Blue = 0 }, false},
		"idle":            {func(ch *sdk.Channel) { ch.State = sdk.Idle }, false},
		"calls fail":      {func(ch *sdk.Channel) { ch.WhenEmpty = sdk.Fail }, false},
	} {
		ch := &sdk.Channel{Name: "c", State: sdk.Active, Services: []string{"order"}, Share: sdk.Both(1)}
		tt.change(ch)
		rules := sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{ch})
		if got := IsAllowed(rules, sdk.Identity{Service: "order", Color: sdk.Blue}); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
