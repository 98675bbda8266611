// Package release_test runs a release with a real Nacos and observes it with callers that do not
// use this module.
package release_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// sampleSize is the number of calls to measure a share.
	sampleSize = 400
	// chiSquareLimit is the value that a chi-square distribution with one degree of freedom exceeds
	// with a probability of 0.001.
	chiSquareLimit = 10.828
	// maxFractionAtOnePercent is the maximum fraction of the smaller colour at 1:99.
	maxFractionAtOnePercent = 0.04
)

// TestCallersWithoutSDKFollowRelease is a single test, because each start takes seconds. A Java
// Dubbo consumer sends calls all the time, without retries. It must follow four shares. Then blue
// is drained, restarted twice (stopped and killed), and opened again. No call may fail.
//
// Measured on two cores, with a jitter of up to 300 ms:
//
//	shares 9:1, 3:1, 1:1 of 400 calls: chi-square 0.0 to 0.7 (10.83 corresponds to p = 0.001)
//	1:99: 2 to 5 of 400 calls
//	last call on a drained colour: 0.6 s to 1 s after its share became 0, and
//	  seconds before it left the registry, because its weight is already 0
//	pushes with the colour between certificate and opening: none
func TestCallersWithoutSDKFollowRelease(t *testing.T) {
	s := newTestCluster(t)
	if err := s.javaCaller.Load(2, 5*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	share := func(blue, green int) {
		t.Run(fmt.Sprintf("share %d to %d", blue, green), func(t *testing.T) { s.testCallerFollowsShare(t, sdk.PerColor[int]{Blue: blue, Green: green}) })
	}
	share(9, 1)
	share(3, 1)
	t.Run("share 1 to 99", func(t *testing.T) { s.testOnePercentShare(t) })
	share(1, 1)
	t.Run("drain", func(t *testing.T) { s.testDrainBlue(t) })
	t.Run("restart", func(t *testing.T) { s.testRestartDrainedBlue(t) })
	t.Run("open", func(t *testing.T) { s.testReopenBlue(t) })
	t.Run("abort", func(t *testing.T) { s.testAbortBlue(t) })
	load, err := s.javaCaller.StopLoad()
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("load: %d calls, %d failed", load.Total(), load.Failed())
	if load.Failed() > load.GivenUp() || load.Total() < sampleSize {
		t.Errorf("load: %v, want many calls and no failure", load)
	}
}

// testCallerFollowsShare publishes a share, waits until the Java caller follows it, and measures
// it. If the deviation is too large, it measures once more with four times as many calls and the
// same limit. A wrong share then deviates even more, while a correct share fails both times only
// once in a million runs.
func (s *testCluster) testCallerFollowsShare(t *testing.T, share sdk.PerColor[int]) {
	s.publishShare(t, share)
	want := float64(share.Blue) / float64(share.Blue+share.Green)
	accepted := func(n int) bool {
		blue := s.countBlueReplies(t, n)
		x := chiSquareStatistic(blue, n, want)
		t.Logf("%d:%d: %d of %d calls on blue, want %.0f: chi-square %.2f", share.Blue, share.Green, blue, n, want*float64(n), x)
		return x < chiSquareLimit
	}
	eventually.True(t, "the Java caller follows", func() bool { return accepted(sampleSize / 2) })
	if accepted(sampleSize) || accepted(4*sampleSize) {
		return
	}
	t.Errorf("chi-square above %.2f twice, want callers to follow the share", chiSquareLimit)
}

// chiSquareStatistic returns the chi-square statistic of k hits in n trials.
func chiSquareStatistic(k, n int, p float64) float64 {
	d := float64(k) - p*float64(n)
	return d * d / (float64(n) * p * (1 - p))
}

func (s *testCluster) testOnePercentShare(t *testing.T) {
	s.publishShare(t, sdk.PerColor[int]{Blue: 1, Green: 99})
	eventually.True(t, "the Java caller follows", func() bool {
		return float64(s.countBlueReplies(t, sampleSize/2)) <= maxFractionAtOnePercent*sampleSize/2
	})
	blue := s.countBlueReplies(t, sampleSize)
	t.Logf("1:99: %d of %d calls on blue", blue, sampleSize)
	if float64(blue) > maxFractionAtOnePercent*sampleSize {
		t.Errorf("%d of %d calls on blue at 1:99, want at most %.0f", blue, sampleSize, maxFractionAtOnePercent*sampleSize)
	}
}

// testDrainBlue closes blue and waits until all callers must have followed.
func (s *testCluster) testDrainBlue(t *testing.T) {
	began := time.Now()
	certificate, err := s.store.Close(t.Context(), channelName, sdk.Blue)
	if err != nil {
		t.Fatal(err)
	}
	if !certificate.Drained {
		t.Fatalf("certificate %+v, want drained", certificate)
	}
	s.certifiedAt = time.Now()
	t.Logf("closed in %.1f s", s.certifiedAt.Sub(began).Seconds())
	last := s.awaitLastBlueCall(t, "v1")
	if late := last.Sub(s.certifiedAt); late > 0 {
		t.Errorf("last Java call on blue %v after the certificate, want none", late)
	}
	s.blueHiddenAt = s.awaitBlueHidden(t)
}

// awaitLastBlueCall waits until all callers must have followed the share of 0 for blue. It returns the
// time of the last call to this version of blue.
func (s *testCluster) awaitLastBlueCall(t *testing.T, version string) time.Time {
	t.Helper()
	zero, out := s.drainPublishTimes()
	time.Sleep(time.Until(out.Add(maxWriteJitter + lateCallWindow))) // real clock: no Java call may arrive after this time
	last := s.lastBlueCallTime(t, version)
	t.Logf("last Java call on blue %.2f s after its share was 0, %.2f s before it was out", last.Sub(zero).Seconds(), out.Sub(last).Seconds())
	return last
}

// awaitBlueHidden waits until no subscriber without the SDK sees blue, and returns the time.
func (s *testCluster) awaitBlueHidden(t *testing.T) time.Time {
	t.Helper()
	eventually.True(t, "subscribers without the SDK are shown green alone", func() bool { return len(s.visibleNonGreenInstances(time.Now(), time.Now())) == 0 })
	return time.Now()
}

// testRestartDrainedBlue restarts both blue processes twice. They are alternately stopped and killed.
func (s *testCluster) testRestartDrainedBlue(t *testing.T) {
	for round := range 2 {
		for i := range s.blueProcesses {
			if (i+round)%2 == 0 {
				s.blueProcesses[i].Stop()
			} else {
				s.blueProcesses[i].Kill()
			}
			s.blueProcesses[i] = s.startProvider(sdk.Blue, s.blueProcesses[i].Cfg.Port, "v2")
		}
	}
	s.checkBlueListedAsDisabled(t)
	s.reopenedAt = time.Now()
	if shown := s.visibleNonGreenInstances(s.blueHiddenAt, s.reopenedAt); len(shown) > 0 {
		t.Errorf("subscribers without the SDK were shown drained instances: %v", shown)
	}
	stats := s.javaLoadStats(t)
	for text, c := range stats.Replies {
		if color, version := parseReply(text); color == "blue" && (version != "v1" || c.Last.After(s.certifiedAt)) {
			t.Errorf("%d Java calls on drained %s, the last %v after the certificate", c.N, text, c.Last.Sub(s.certifiedAt))
		}
	}
	if stats.Failed() > stats.GivenUp() {
		t.Errorf("load: %v, want no failure", stats)
	}
}

// testReopenBlue opens the restarted blue and gives it a share.
func (s *testCluster) testReopenBlue(t *testing.T) {
	if _, err := s.store.Open(t.Context(), channelName, sdk.Blue); err != nil {
		t.Fatal(err)
	}
	s.testCallerFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 1})
	if stats := s.javaLoadStats(t); stats.Failed() > stats.GivenUp() {
		t.Errorf("load: %v, want no failure", stats)
	}
	eventually.True(t, "subscribers without the SDK are shown all processes", func() bool {
		return !slices.ContainsFunc(s.subscriberHistories(), func(w subscriberHistory) bool { return len(w.portsAtTime(time.Now())) != 2*processesPerColor })
	})
}

// testAbortBlue aborts blue.
func (s *testCluster) testAbortBlue(t *testing.T) {
	if _, err := s.store.Abort(t.Context(), channelName, sdk.Blue, false); err != nil {
		t.Fatal(err)
	}
	hidden := s.awaitBlueHidden(t)
	s.awaitLastBlueCall(t, "v2")
	if shown := s.visibleNonGreenInstances(hidden, time.Now()); len(shown) > 0 {
		t.Errorf("subscribers without the SDK were shown drained instances: %v", shown)
	}
}
