package plan

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// unitsPerPercent is the number of [Percent] units in one percent.
const unitsPerPercent = 100

// Percent is a share in hundredths of a percent, from 0 to 10,000. In a file it is a percentage
// with up to two decimals, such as 0.5.
type Percent int

// String implements [fmt.Stringer].
func (p Percent) String() string { return strconv.FormatFloat(float64(p)/unitsPerPercent, 'f', -1, 64) }

// Part returns the share as a number from 0 to 1.
func (p Percent) Part() float64 { return float64(p) / (100 * unitsPerPercent) }

// Split gives a colour this share and the other colour the rest, in the smallest numbers.
func (p Percent) Split(color sdk.Color) sdk.PerColor[int] { return weightsForShare(color, int(p)) }

// Doubling returns the shares of the row "doubling": 1, 2, 4 … 64 percent.
func Doubling() Percents { return slices.Clone(predefinedShareSeries["doubling"]) }

// MarshalJSON returns the percentage as a JSON number.
func (p Percent) MarshalJSON() ([]byte, error) { return []byte(p.String()), nil }

// MarshalText returns the percentage without the percent sign.
func (p Percent) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText parses a percentage, with or without the percent sign.
func (p *Percent) UnmarshalText(text []byte) error {
	f, err := value.Percent(string(text))
	exact := math.Round(f * unitsPerPercent)
	if err != nil {
		return err
	}
	if !(f >= 0 && f <= 100) || math.Abs(f*unitsPerPercent-exact) > 1e-6 {
		return textNotHundredths.NewError(value.Shorten(string(text)))
	}
	*p = Percent(exact)
	return nil
}

// Percents is a series of shares. In a file it is a list or the name of a predefined series.
type Percents []Percent

// predefinedShareSeries contains the predefined series.
var predefinedShareSeries = map[string]Percents{
	"doubling": {1 * unitsPerPercent, 2 * unitsPerPercent, 4 * unitsPerPercent, 8 * unitsPerPercent, 16 * unitsPerPercent, 32 * unitsPerPercent, 64 * unitsPerPercent},
	"fifths":   {20 * unitsPerPercent, 40 * unitsPerPercent, 60 * unitsPerPercent, 80 * unitsPerPercent},
}

// UnmarshalText parses the name of a predefined series, or a list of percentages such as 5,50.
func (p *Percents) UnmarshalText(text []byte) error {
	written := string(text)
	if row, ok := predefinedShareSeries[strings.ToLower(written)]; ok {
		*p = slices.Clone(row)
		return nil
	}
	var row Percents
	for _, item := range value.List(written) {
		var one Percent
		if one.UnmarshalText([]byte(item)) != nil {
			return textNotSteps.NewError(value.Shorten(written), value.Meant(written, "doubling", "fifths"))
		}
		row = append(row, one)
	}
	*p = row
	return nil
}

// UnmarshalJSON reads a JSON array. Without this method, package json would accept only a string for UnmarshalText.
func (p *Percents) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, (*[]Percent)(p)) }
