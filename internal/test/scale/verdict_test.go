package scale

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reportRounds returns the reports of one service of 50 processes with 30 busy methods, in a fleet of 5,000. The
// rounds cover 15 minutes at equal shares.
func reportRounds() (rounds [][]sdk.Report) {
	const gap, pace = 90, 117 * time.Second
	r, names := rand.New(rand.NewPCG(52, 1)), make([]string, 31)
	for i := range names {
		names[i] = fmt.Sprint("QueryOrderDetail", i)
	}
	rounds = make([][]sdk.Report, 10)
	for p := range 50 {
		var recorder outcome.Recorder
		color, release := sdk.Colors[p%2], outcome.Release{Channel: channel, IsMember: true, Share: [3]int{0, 1, 1}, ReportInterval: pace}
		if release.Limit = (outcome.Limit{Bytes: 240, IsBrief: true}); p < 2 {
			release.Limit = outcome.Limit{Bytes: 4000}
		}
		for second := 1; second <= gap*len(rounds); second++ {
			now := time.Unix(int64(1_800_000_000+second-p), 0)
			recorder.Sample(now, []outcome.Release{release})
			counts := recorder.Channel(channel)
			for range 50 {
				key := outcome.Key{Color: outcome.Color(color), Name: names[int(math.Pow(31, r.Float64()))]}
				counts.CountRequest(&outcome.Request{Key: key, Seed: r.Uint32(), HasFailed: r.Float64() < verdict.UsualFailures, Took: time.Duration(15e6 * math.Exp(0.8*r.NormFloat64()))})
			}
			if round := second/gap - 1; second%gap == 0 {
				of := sdk.ChannelReport{Channel: channel, Totals: counts.TotalsText(now, 1<<26, 100), Outcomes: counts.Text(now, pace)}
				rounds[round] = append(rounds[round], sdk.Report{Identity: sdk.Identity{Color: color}, At: now, Channels: []sdk.ChannelReport{of}})
			}
		}
	}
	return rounds
}

// BenchmarkVerdict judges 100 services of 50 processes. A runner has kept the history; a command has not.
func BenchmarkVerdict(b *testing.B) {
	ch := &sdk.Channel{Name: channel, State: sdk.Active, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full)}
	for i := range 100 {
		ch.Services = append(ch.Services, fmt.Sprint("service-", i))
	}
	var runner verdict.Monitor
	var trial verdict.Trial
	load := store.NewMemory().Load
	for _, round := range reportRounds() {
		trial = verdict.Trial{Channel: ch, New: sdk.Blue, Now: round[0].At}
		for i := range len(ch.Services) * len(round) {
			r := round[i%len(round)]
			r.Identity.Service, r.Identity.Boot, r.Identity.Host = ch.Services[i/len(round)], strconv.Itoa(i), strconv.Itoa(i)
			trial.Reports = append(trial.Reports, r)
		}
		runner.Judge(b.Context(), trial, nil, load)
	}
	for name, judge := range map[string]func() *verdict.Health{
		"runner":  func() *verdict.Health { return runner.Judge(b.Context(), trial, nil, load) },
		"command": func() *verdict.Health { return verdict.Judge(trial) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.ReportAllocs(); b.Loop(); {
				if h := judge(); h.State != verdict.Healthy {
					b.Fatal(h)
				}
			}
		})
	}
}
