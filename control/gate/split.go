package gate

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// measured is the minimum time in seconds over which processes measure their rates.
const measured = 5.0

// Differences of up to this number of standard deviations are random variation. Arrivals come in
// clusters of up to ten, because one request makes several calls.
const (
	deviations = 4.4
	clustered  = 10.0
)

// Split checks whether the measured traffic under the channel's document matches its share.
func Split(s *plan.Split, ch *sdk.Channel, reports []sdk.Report) Answer {
	if who := unmeasured(ch, reports); who != "" {
		return noData("%s has not reported its load at revision %d yet", who, ch.Revision)
	}
	if !s.Arrivals {
		return within(s, ch.Share, "requests that enter", Drawn(ch, reports), 1)
	}
	verdict, texts := NoData, []string(nil)
	for _, service := range ch.Services {
		if !ch.HasOn(service, sdk.Blue) || !ch.HasOn(service, sdk.Green) {
			continue
		}
		a := within(s, ch.Share, service, arrived(ch.Name, service, reports), clustered)
		switch a.Verdict {
		case Fails:
			return a
		case Passes:
			verdict = Passes
		}
		texts = append(texts, a.Text)
	}
	text := strings.Join(texts, "; ")
	if verdict == NoData {
		return noData("%s", text)
	}
	return passes("%s", text)
}

// within compares the split of the requests per second with the share.
func within(s *plan.Split, share sdk.PerColor[int], what string, rate sdk.PerColor[float64], cluster float64) Answer {
	all := rate.Blue + rate.Green
	samples, least := all*measured, s.MinSamples
	if least == 0 {
		least = plan.DefaultSplitSamples
	}
	if samples < float64(least) {
		return noData("%s: %.0f were measured (want %d)", what, samples, least)
	}
	tolerance := s.Tolerance
	if tolerance == 0 {
		tolerance = plan.DefaultTolerance
	}
	want, is := Part(share, sdk.Blue), rate.Blue/all
	chance := deviations * math.Sqrt(want*(1-want)*cluster/samples)
	text := fmt.Sprintf("%s: %.1f %% blue, as published %.1f %%", what, 100*is, 100*want)
	if math.Abs(is-want) > tolerance.Part()+chance {
		return fails("%s (may differ by %s and, by chance, %.1f)", text, tolerance, 100*chance)
	}
	return passes("%s", text)
}

// Part returns the fraction of requests that a colour gets, from 0 to 1. It returns 0 if both
// shares are 0.
func Part(share sdk.PerColor[int], c sdk.Color) float64 {
	return float64(share.Of(c)) / float64(max(1, share.Blue+share.Green))
}

// unmeasured returns a process that has traffic but has not yet reported it under the document's
// rules. It returns "" if there is none.
func unmeasured(ch *sdk.Channel, reports []sdk.Report) string {
	for i := range reports {
		c, known := reports[i].Of(ch.Name)
		if known && !reports[i].Leaving && c.Load.Revision < ch.Revision && c.Starts.Blue+c.Starts.Green > 0 {
			return processLabel(&reports[i])
		}
	}
	return ""
}

// Drawn returns the number of requests per second that were assigned to each colour by the share of
// the channel's present document, as far as processes have reported it.
func Drawn(ch *sdk.Channel, reports []sdk.Report) (rate sdk.PerColor[float64]) {
	for i := range reports {
		if c, _ := reports[i].Of(ch.Name); c.Load.Revision >= ch.Revision {
			rate.Blue += c.Load.Drawn.Blue
			rate.Green += c.Load.Drawn.Green
		}
	}
	return rate
}

// arrived returns the requests per second that the processes of each colour of a service have
// started, regardless of the colour that the requests carry.
func arrived(channel, service string, reports []sdk.Report) (rate sdk.PerColor[float64]) {
	for i := range reports {
		id := &reports[i].Identity
		if id.Service != service || !slices.Contains(sdk.Colors[:], id.Color) {
			continue
		}
		c, _ := reports[i].Of(channel)
		rate = rate.With(id.Color, rate.Of(id.Color)+c.Load.Started.Blue+c.Load.Started.Green)
	}
	return rate
}
