// Package ramp computes the shares with which a ramp begins at a number of requests a second. Its functions are
// pure. The runner and the preview both use them.
package ramp

import (
	"fmt"
	"math"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// growth is the factor between two shares.
	growth = 4
	// maxWeight is the highest weight that the rules accept.
	maxWeight = 1 << 20
)

// Start returns the shares that come before the first written step. The first one gives the colour startRate of
// the traffic, both in requests a second. It returns none if the written step is about as small.
func Start(color sdk.Color, startRate, traffic float64, written sdk.PerColor[int]) (shares []sdk.PerColor[int]) {
	if startRate <= 0 || traffic <= 0 {
		return nil
	}
	const closeEnough = 1.25
	end := PartOf(written, color) / closeEnough
	for part := max(startRate/traffic, 1.0/maxWeight); part < end; part *= growth {
		own := 1
		if part > 0.05 { // whole weights are too coarse here
			own = 10
		}
		shares = append(shares, sdk.Both(int(math.Round(float64(own)/part))-own).With(color, own))
	}
	return shares
}

// IsWellBelow reports whether one share gives the colour at most half as much as another.
func IsWellBelow(color sdk.Color, share, other sdk.PerColor[int]) bool {
	return 2*PartOf(share, color) <= PartOf(other, color)
}

// PartOf returns the part of the requests that a share gives the colour, from 0 to 1.
func PartOf(share sdk.PerColor[int], color sdk.Color) float64 {
	return float64(share.Of(color)) / float64(max(1, share.Blue+share.Green))
}

// Percent returns a colour's share of new requests as a percentage.
func Percent(share sdk.PerColor[int], color sdk.Color) string {
	p := 100 * PartOf(share, color)
	decimals := 2
	if min(p, 100-p) < 0.01 { // the start of a ramp
		decimals = 4
	}
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.*f", decimals, p), "0"), ".") + "%"
}
