package view

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWrongVersionGetsCallsOnlyAsLastResort(t *testing.T) {
	ch := &sdk.Channel{
		Name: "c", Revision: 1, State: sdk.Active, Services: []string{"order"}, Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full),
		Versions: &sdk.PerColor[map[string]string]{Green: map[string]string{"order": "v1"}},
	}
	rules := sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{ch})
	classify := func(version string) Class { return Class{Service: "order", Color: sdk.Green, Version: version} }
	for name, tt := range map[string]struct{ listed, want []string }{
		"next to the right one": {[]string{"v2", "v1"}, []string{"v1"}},
		"only wrong ones":       {[]string{"v2", "v3"}, []string{"v2", "v3"}},
		"unknown version":       {[]string{"", "v1", "v2"}, []string{"", "v1"}},
	} {
		v := New(tt.listed, classify)
		pick := func() []string { return v.Pick(rules, sdk.Caller{}, sdk.Request{}, sdk.Decision{}).Instances }
		if got := pick(); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		if n := testing.AllocsPerRun(10, func() { pick() }); n > 0 {
			t.Errorf("%s: a pick allocates %v times, want 0", name, n)
		}
	}
}
