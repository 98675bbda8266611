package verdict

import (
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// measurementSeconds is the minimum time in seconds over which processes measure their rates.
const measurementSeconds = 5.0

// Differences of up to this number of standard deviations are random variation. Arrivals come in
// clusters of up to ten, because one request makes several calls.
const (
	maxStandardDeviations = 4.4
	arrivalClusterSize    = 10.0
)

// Texts of the answers of [Split].
var (
	splitTextNotReported      = message.Declare("split.not-reported", "%s has not reported its load at revision %d yet")
	splitTextIncomingRequests = message.Declare("split.entry-requests", "incoming requests")
	splitTextTooFewSamples    = message.Declare("split.too-few-samples", "%s: only %.0f requests arrive in 5 s (want %d)")
	splitTextMeasuredShare    = message.Declare("split.measured", "%s: %.1f %% went to blue, and the published share is %.1f %%")
	splitTextOutsideTolerance = message.Declare("split.too-different", "%s (the tolerance is %s points, plus %.1f for random variation)")
)

// Split checks whether the measured traffic under the channel's document matches its share.
func Split(s *plan.Split, ch *sdk.Channel, reports []sdk.Report) Answer {
	if process := findUnmeasuredProcess(ch, reports); process != "" {
		return newAnswer(NoData, splitTextNotReported.New(process, ch.Revision))
	}
	if !s.Arrivals {
		return compareWithShare(s, ch.Share, splitTextIncomingRequests.New(), Drawn(ch, reports), 1)
	}
	verdict, texts := NoData, []message.Message(nil)
	for _, service := range ch.Services {
		if !ch.HasOn(service, sdk.Blue) || !ch.HasOn(service, sdk.Green) {
			continue
		}
		a := compareWithShare(s, ch.Share, message.Text(service), arrivalRates(ch.Name, service, reports), arrivalClusterSize)
		switch a.Verdict {
		case Fails:
			return a
		case Passes:
			verdict = Passes
		}
		texts = append(texts, a.Text)
	}
	return newAnswer(verdict, message.Join(texts...))
}

// compareWithShare compares the split of the requests per second with the share.
func compareWithShare(s *plan.Split, share sdk.PerColor[int], subject message.Message, rate sdk.PerColor[float64], cluster float64) Answer {
	all := rate.Blue + rate.Green
	samples, least := all*measurementSeconds, s.MinSamples
	if least == 0 {
		least = plan.DefaultSplitSamples
	}
	if samples < float64(least) {
		return newAnswer(NoData, splitTextTooFewSamples.New(subject, math.Floor(samples), least))
	}
	tolerance := s.Tolerance
	if tolerance == 0 {
		tolerance = plan.DefaultTolerance
	}
	want, is := Part(share, sdk.Blue), rate.Blue/all
	chance := maxStandardDeviations * math.Sqrt(want*(1-want)*cluster/samples)
	text := splitTextMeasuredShare.New(subject, 100*is, 100*want)
	if math.Abs(is-want) > tolerance.Part()+chance {
		return newAnswer(Fails, splitTextOutsideTolerance.New(text, tolerance, 100*chance))
	}
	return newAnswer(Passes, text)
}

// Part returns the fraction of requests that a colour gets, from 0 to 1. It returns 0 if both
// shares are 0.
func Part(share sdk.PerColor[int], c sdk.Color) float64 {
	return float64(share.Of(c)) / float64(max(1, share.Blue+share.Green))
}

// findUnmeasuredProcess returns a process that has traffic but has not yet reported it under the document's
// rules. It returns "" if there is none.
func findUnmeasuredProcess(ch *sdk.Channel, reports []sdk.Report) string {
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

// arrivalRates returns the requests per second that the processes of each colour of a service have
// started, regardless of the colour that the requests carry.
func arrivalRates(channel, service string, reports []sdk.Report) (rate sdk.PerColor[float64]) {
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
