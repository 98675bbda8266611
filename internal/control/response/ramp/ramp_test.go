package ramp

import (
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestStart(t *testing.T) {
	for _, tt := range []struct {
		traffic float64
		percent int
		want    string
	}{
		{0, 1, ""},
		{100, 1, ""},
		{2000, 1, "1:1332 1:332"},
		{50000, 1, "1:33332 1:8332 1:2082 1:520 1:129"},
		{20, 50, "10:123 10:23"},
		{1e9, 1, "1:1048575 1:262143 1:65535 1:16383 1:4095 1:1023 1:255"},
	} {
		var got []string
		for _, s := range Start(sdk.Green, 1.5, tt.traffic, sdk.PerColor[int]{Green: tt.percent, Blue: 100 - tt.percent}) {
			got = append(got, fmt.Sprint(s.Green, ":", s.Blue))
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%g requests a second up to %d%%: got %s, want %s", tt.traffic, tt.percent, got, tt.want)
		}
	}
}
