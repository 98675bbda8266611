package job

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lossDetectionTime is the maximum time until the server detects that a process is lost.
const lossDetectionTime = 20 * time.Second

// startProcess starts a process. A process without a colour is in the lane f-1.
func (s *chaosRun) startProcess(color sdk.Color) {
	s.processCount++
	name := fmt.Sprintf("%c%d", 'a'+rune(s.rng.IntN(26)), s.processCount)
	off := s.randomDuration(2*maxClockSkew) - maxClockSkew
	clock := WithClock(func() time.Time { return time.Now().Add(off) })
	if color == sdk.Neutral {
		setEntry(&s.lanes, name, "f-1")
	}
	s.observedProcesses[name] = &observedProcess{color: color}
	p := s.start(name, color, Every(s.triggerInterval), s.shardCount, append([]Option{clock}, s.opts...)...)
	s.observedProcesses[name].healthyPeriods.set(true)
	s.logEvent("%s (%v) starts, its clock is %v off", name, color, off.Round(time.Millisecond))
	if !s.hasReliableNetwork {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.delay, p.lossRate, p.readLag = s.randomDuration(pickOne(s, 10*time.Millisecond, time.Second)), 0.1*s.rng.Float64(), s.randomDuration(3*time.Second)
	}
}

// pickHealthyProcess returns a random process that is running and undisturbed, or nil.
func (s *chaosRun) pickHealthyProcess() *process {
	names := slices.DeleteFunc(s.processNames(), func(name string) bool {
		return !s.observedProcesses[name].healthyPeriods.covers(time.Now(), time.Now())
	})
	if len(names) == 0 {
		return nil
	}
	return s.processes[pickOne(s, names...)]
}

// restartProcess restarts a process with an orderly shutdown.
func (s *chaosRun) restartProcess() {
	if p := s.pickHealthyProcess(); p != nil {
		s.stopProcess(p)
		s.replaceProcess(p)
	}
}

func (s *chaosRun) replaceProcess(p *process) {
	s.scheduleEvent(s.randomDuration(40*time.Second), func() { s.startProcess(s.observedProcesses[p.name].color) })
}

// stopProcess stops a process. The shutdown may take up to a minute.
func (s *chaosRun) stopProcess(p *process) {
	s.logEvent("%s is told to stop", p.name)
	delete(s.processes, p.name)
	s.observedProcesses[p.name].healthyPeriods.set(false)
	s.stoppingProcesses++
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		err := p.client.Shutdown(ctx)
		s.onStopped <- func() {
			s.stoppingProcesses--
			s.logEvent("%s has stopped: %v", p.name, err)
			s.markDead(p)
		}
	}()
}

// markDead marks a stopped process as dead and disconnected.
func (s *chaosRun) markDead(p *process) {
	k := s.observedProcesses[p.name]
	s.deathTimes[p.name] = time.Now()
	close(p.killed)
	p.setDisconnected(true)
	k.healthyPeriods.set(false)
	k.disconnectedPeriods.set(true)
	s.removeFromMembersLater(p)
}

// removeFromMembersLater removes a process from the member list after the delay with which the server detects its
// loss.
func (s *chaosRun) removeFromMembersLater(p *process) {
	k := s.observedProcesses[p.name]
	k.staleMemberPeriods.set(p.isListed())
	s.scheduleEvent(s.randomDuration(lossDetectionTime), func() {
		if p.isDown() {
			p.removeFromMemberList()
			k.staleMemberPeriods.set(false)
		}
	})
}

func (s *chaosRun) killRandomProcess() {
	p := s.pickHealthyProcess()
	if p == nil {
		return
	}
	s.logEvent("%s is killed", p.name)
	delete(s.processes, p.name)
	s.markDead(p)
	s.replaceProcess(p)
	s.sharedCoordinator.inFlight.Go(func() { // shut the client down so that no goroutine remains
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = p.client.Shutdown(ctx)
	})
}

// outageDuration returns how long a disconnection lasts.
func (s *chaosRun) outageDuration() time.Duration {
	return s.randomDuration(pickOne(s, 5*time.Second, 30*time.Second, 2*time.Minute))
}

func (s *chaosRun) disconnectOne() {
	if p := s.pickHealthyProcess(); p != nil {
		s.disconnectTemporarily(p, s.outageDuration())
	}
}

// disconnectAll disconnects all processes from the server.
func (s *chaosRun) disconnectAll() {
	d := s.outageDuration()
	for p := s.pickHealthyProcess(); p != nil; p = s.pickHealthyProcess() {
		s.disconnectTemporarily(p, d)
	}
}

// disconnectTemporarily disconnects a process for a duration of d.
func (s *chaosRun) disconnectTemporarily(p *process, d time.Duration) {
	s.logEvent("%s is cut off for %v", p.name, d)
	k := s.observedProcesses[p.name]
	k.healthyPeriods.set(false)
	k.disconnectedPeriods.set(true)
	p.setDisconnected(true)
	s.removeFromMembersLater(p)
	s.scheduleEvent(d, func() {
		if _, dead := s.deathTimes[p.name]; dead {
			return
		}
		s.logEvent("%s is back", p.name)
		p.setDisconnected(false)
		p.restoreToMemberList()
		k.disconnectedPeriods.set(false)
		k.staleMemberPeriods.set(false)
		k.healthyPeriods.set(s.processes[p.name] == p)
	})
}

// removeFromMembersBriefly removes a process from the member list for a while. The process stays connected.
func (s *chaosRun) removeFromMembersBriefly() {
	if p := s.pickHealthyProcess(); p != nil {
		d := s.randomDuration(time.Minute)
		s.logEvent("%s is not on the list for %v", p.name, d)
		p.removeFromMemberList()
		s.observedProcesses[p.name].unlistedPeriods.set(true)
		s.scheduleEvent(d, func() {
			if !p.isDown() {
				s.observedProcesses[p.name].unlistedPeriods.set(false)
				p.restoreToMemberList()
			}
		})
	}
}

// changeStage changes the stage of a random colour.
func (s *chaosRun) changeStage() {
	c, to := pickOne(s, sdk.Blue, sdk.Green), pickOne(s, sdk.Out, sdk.Registered, sdk.Consuming, sdk.Full, sdk.Full, sdk.Full)
	if s.stage[c.Other()] < sdk.Full {
		to = sdk.Full
	}
	next := maps.Clone(s.stage)
	next[c] = to
	s.setStages(next[sdk.Blue], next[sdk.Green])
}

func (s *chaosRun) setStages(blue, green sdk.Stage) {
	s.logEvent("blue is %v, green is %v", blue, green)
	next := map[sdk.Color]sdk.Stage{sdk.Blue: blue, sdk.Green: green}
	for c, stage := range next {
		if stage < sdk.Full {
			s.fullStagePeriods[c].set(false)
		} else if i := slices.IndexFunc(s.rules.DrainedSpans, func(x joblog.Span) bool { return x.Color == c.String() && x.To.IsZero() }); i >= 0 {
			s.rules.DrainedSpans[i].To = time.Now()
		}
	}
	s.publishStages(blue, green)
	time.Sleep(1) // so that starts at exactly this time do not count as late
	for c, stage := range next {
		if stage == sdk.Full {
			s.fullStagePeriods[c].set(true)
		} else if s.stage[c] == sdk.Full {
			s.rules.DrainedSpans = append(s.rules.DrainedSpans, joblog.Span{Color: c.String(), From: time.Now()})
		}
	}
	s.stage = next
}

// changeRunDuration changes the duration of runs.
func (s *chaosRun) changeRunDuration() {
	d := pickOne(s, 0, 0, time.Second, 5*time.Second, 5*time.Second, 20*time.Second, 50*time.Second, 90*time.Second, 4*time.Minute)
	s.logEvent("items take %v", d)
	s.setRunDuration(d)
}

func (s *chaosRun) pauseJob() {
	admin := NewAdmin(s.sharedCoordinator, "order")
	s.logEvent("the job is put on hold: %v", admin.Hold(context.Background(), "settle", NoteOf("ann", "")))
	s.scheduleEvent(s.randomDuration(2*time.Minute), func() {
		s.logEvent("the hold is over: %v", admin.Release(context.Background(), "settle"))
	})
}

// requestRun requests a run of the job.
func (s *chaosRun) requestRun() {
	note := NoteOf("ann", "")
	err := NewAdmin(s.sharedCoordinator, "order").Run(context.Background(), "settle", note)
	s.logEvent("a run is asked for: %v", err)
	if err == nil {
		s.triggerTimes = append(s.triggerTimes, note.At)
	}
}

// triggerJobInLane requests a run of the job in the lane.
func (s *chaosRun) triggerJobInLane() {
	note := NoteOf("eve", "")
	note.Lane = "f-1"
	err := NewAdmin(s.sharedCoordinator, "order").Run(context.Background(), "settle", note)
	s.logEvent("a run in the lane is asked for: %v", err)
	if err == nil {
		s.laneRequests = append(s.laneRequests, note.At)
	}
}

// corruptClaim makes the claim of a random shard unreadable.
func (s *chaosRun) corruptClaim() {
	i := s.rng.IntN(s.shardCount)
	id := ItemDataID("order", "settle", i)
	text, _ := s.sharedCoordinator.Load(context.Background(), id)
	s.logEvent("the claim of shard %d is broken: %v", i, s.sharedCoordinator.Publish(context.Background(), id, fmt.Sprint("token: who knows ", rand.Int()), text))
}

// deleteAgreement deletes the agreement.
func (s *chaosRun) deleteAgreement() {
	s.logEvent("the agreement is deleted")
	s.sharedCoordinator.remove(DataID("order", "settle"))
}

// describeFailure returns the problems, all events, and the full history of one of the shards with a problem.
func (s *chaosRun) describeFailure(v joblog.Verdict) string {
	item := 0
	_, _ = fmt.Sscanf(v.Problems[0], "settle.%d", &item)
	agreed, claims := s.documents()
	var of []string
	for _, x := range slices.Concat(agreed, claims[item]) {
		of = append(of, formatTime(x.writtenAt)+strings.ReplaceAll(x.text, "\n", ", "))
	}
	for _, e := range s.log.Entries() {
		if e.Shard == item {
			of = append(of, fmt.Sprintf("%s%s (%s) runs the fire of %sin lane %q by %s, token %d; over: %t, stopped: %t",
				formatTime(e.At), e.Process, e.Color, formatTime(e.TriggerTime), e.Lane, e.Cause, e.Token, e.IsEnd, e.WasCanceled))
		}
	}
	slices.SortStableFunc(of, func(a, b string) int { return strings.Compare(a[:12], b[:12]) })
	return strings.Join(slices.Concat(v.Problems, s.eventLog, []string{fmt.Sprintf("item %d:", item)}, of), "\n")
}
