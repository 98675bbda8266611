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

// noticed is the maximum time until the server detects that a process is lost.
const noticed = 20 * time.Second

// enter starts a process. A process without a colour is in the lane f-1.
func (s *chaosRun) enter(color sdk.Color) {
	s.lives++
	name := fmt.Sprintf("%c%d", 'a'+rune(s.seed.IntN(26)), s.lives)
	off := s.upTo(2*skew) - skew
	clock := WithClock(func() time.Time { return time.Now().Add(off) })
	if color == sdk.Neutral {
		put(&s.lanes, name, "f-1")
	}
	s.seen[name] = &known{color: color}
	p := s.start(name, color, Every(s.period), s.items, append([]Option{clock}, s.opts...)...)
	s.seen[name].well.set(true)
	s.logEvent("%s (%v) starts, its clock is %v off", name, color, off.Round(time.Millisecond))
	if !s.calm {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.delay, p.lose, p.lag = s.upTo(one(s, 10*time.Millisecond, time.Second)), 0.1*s.seed.Float64(), s.upTo(3*time.Second)
	}
}

// pick returns a random process that is running and undisturbed, or nil.
func (s *chaosRun) pick() *process {
	names := slices.DeleteFunc(s.names(), func(name string) bool { return !s.seen[name].well.throughout(time.Now(), time.Now()) })
	if len(names) == 0 {
		return nil
	}
	return s.procs[one(s, names...)]
}

// leave restarts a process with an orderly shutdown.
func (s *chaosRun) leave() {
	if p := s.pick(); p != nil {
		s.exit(p)
		s.replace(p)
	}
}

func (s *chaosRun) replace(p *process) {
	s.after(s.upTo(40*time.Second), func() { s.enter(s.seen[p.name].color) })
}

// exit stops a process. The shutdown may take up to a minute.
func (s *chaosRun) exit(p *process) {
	s.logEvent("%s is told to stop", p.name)
	delete(s.procs, p.name)
	s.seen[p.name].well.set(false)
	s.leaving++
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		err := p.client.Shutdown(ctx)
		s.ended <- func() {
			s.leaving--
			s.logEvent("%s has stopped: %v", p.name, err)
			s.gone(p)
		}
	}()
}

// gone marks a stopped process as dead and disconnected.
func (s *chaosRun) gone(p *process) {
	k := s.seen[p.name]
	s.dead[p.name] = time.Now()
	close(p.killed)
	p.cut(true)
	k.well.set(false)
	k.lost.set(true)
	s.unhear(p)
}

// unhear removes a process from the member list after the delay with which the server detects its
// loss.
func (s *chaosRun) unhear(p *process) {
	k := s.seen[p.name]
	k.ghost.set(p.listed())
	s.after(s.upTo(noticed), func() {
		if p.isOff() {
			p.vanish()
			k.ghost.set(false)
		}
	})
}

func (s *chaosRun) kill() {
	p := s.pick()
	if p == nil {
		return
	}
	s.logEvent("%s is killed", p.name)
	delete(s.procs, p.name)
	s.gone(p)
	s.replace(p)
	s.memory.flight.Go(func() { // shut the client down so that no goroutine remains
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = p.client.Shutdown(ctx)
	})
}

// outage returns how long a disconnection lasts.
func (s *chaosRun) outage() time.Duration {
	return s.upTo(one(s, 5*time.Second, 30*time.Second, 2*time.Minute))
}

func (s *chaosRun) cut() {
	if p := s.pick(); p != nil {
		s.cutOff(p, s.outage())
	}
}

// cutAll disconnects all processes from the server.
func (s *chaosRun) cutAll() {
	d := s.outage()
	for p := s.pick(); p != nil; p = s.pick() {
		s.cutOff(p, d)
	}
}

// cutOff disconnects a process for a duration of d.
func (s *chaosRun) cutOff(p *process, d time.Duration) {
	s.logEvent("%s is cut off for %v", p.name, d)
	k := s.seen[p.name]
	k.well.set(false)
	k.lost.set(true)
	p.cut(true)
	s.unhear(p)
	s.after(d, func() {
		if _, dead := s.dead[p.name]; dead {
			return
		}
		s.logEvent("%s is back", p.name)
		p.cut(false)
		p.appear()
		k.lost.set(false)
		k.ghost.set(false)
		k.well.set(s.procs[p.name] == p)
	})
}

// unseen removes a process from the member list for a while. The process stays connected.
func (s *chaosRun) unseen() {
	if p := s.pick(); p != nil {
		d := s.upTo(time.Minute)
		s.logEvent("%s is not on the list for %v", p.name, d)
		p.vanish()
		s.seen[p.name].away.set(true)
		s.after(d, func() {
			if !p.isOff() {
				s.seen[p.name].away.set(false)
				p.appear()
			}
		})
	}
}

// move changes the stage of a random colour.
func (s *chaosRun) move() {
	c, to := one(s, sdk.Blue, sdk.Green), one(s, sdk.Out, sdk.Registered, sdk.Consuming, sdk.Full, sdk.Full, sdk.Full)
	if s.stage[c.Other()] < sdk.Full {
		to = sdk.Full
	}
	next := maps.Clone(s.stage)
	next[c] = to
	s.become(next[sdk.Blue], next[sdk.Green])
}

func (s *chaosRun) become(blue, green sdk.Stage) {
	s.logEvent("blue is %v, green is %v", blue, green)
	next := map[sdk.Color]sdk.Stage{sdk.Blue: blue, sdk.Green: green}
	for c, stage := range next {
		if stage < sdk.Full {
			s.full[c].set(false)
		} else if i := slices.IndexFunc(s.rules.Drained, func(x joblog.Span) bool { return x.Color == c.String() && x.To.IsZero() }); i >= 0 {
			s.rules.Drained[i].To = time.Now()
		}
	}
	s.testService.move(blue, green)
	time.Sleep(1) // so that starts at exactly this time do not count as late
	for c, stage := range next {
		if stage == sdk.Full {
			s.full[c].set(true)
		} else if s.stage[c] == sdk.Full {
			s.rules.Drained = append(s.rules.Drained, joblog.Span{Color: c.String(), From: time.Now()})
		}
	}
	s.stage = next
}

// longer changes the duration of runs.
func (s *chaosRun) longer() {
	d := one(s, 0, 0, time.Second, 5*time.Second, 5*time.Second, 20*time.Second, 50*time.Second, 90*time.Second, 4*time.Minute)
	s.logEvent("items take %v", d)
	s.lasts(d)
}

func (s *chaosRun) hold() {
	admin := NewAdmin(s.memory, "order")
	s.logEvent("the job is put on hold: %v", admin.Hold(context.Background(), "settle", NoteOf("ann", "")))
	s.after(s.upTo(2*time.Minute), func() {
		s.logEvent("the hold is over: %v", admin.Release(context.Background(), "settle"))
	})
}

// ask requests a run of the job.
func (s *chaosRun) ask() {
	note := NoteOf("ann", "")
	err := NewAdmin(s.memory, "order").Run(context.Background(), "settle", note)
	s.logEvent("a run is asked for: %v", err)
	if err == nil {
		s.due = append(s.due, note.At)
	}
}

// askInLane requests a run of the job in the lane.
func (s *chaosRun) askInLane() {
	note := NoteOf("eve", "")
	note.Lane = "f-1"
	err := NewAdmin(s.memory, "order").Run(context.Background(), "settle", note)
	s.logEvent("a run in the lane is asked for: %v", err)
	if err == nil {
		s.asked = append(s.asked, note.At)
	}
}

// garble makes the claim of a random shard unreadable.
func (s *chaosRun) garble() {
	i := s.seed.IntN(s.items)
	id := ItemDataID("order", "settle", i)
	text, _ := s.memory.Load(context.Background(), id)
	s.logEvent("the claim of shard %d is broken: %v", i, s.memory.Publish(context.Background(), id, fmt.Sprint("token: who knows ", rand.Int()), text))
}

// forget deletes the agreement.
func (s *chaosRun) forget() {
	s.logEvent("the agreement is deleted")
	s.memory.remove(DataID("order", "settle"))
}

// describe returns the problems, all events, and the full history of one of the shards with a problem.
func (s *chaosRun) describe(v joblog.Verdict) string {
	item := 0
	_, _ = fmt.Sscanf(v.Problems[0], "settle.%d", &item)
	agreed, claims := s.documents()
	var of []string
	for _, x := range slices.Concat(agreed, claims[item]) {
		of = append(of, stamp(x.at)+strings.ReplaceAll(x.text, "\n", ", "))
	}
	for _, e := range s.log.Entries() {
		if e.Item == item {
			of = append(of, fmt.Sprintf("%s%s (%s) runs the fire of %sin lane %q by %s, token %d; over: %t, stopped: %t",
				stamp(e.At), e.Process, e.Color, stamp(e.Fire), e.Lane, e.Cause, e.Token, e.End, e.Stopped))
		}
	}
	slices.SortStableFunc(of, func(a, b string) int { return strings.Compare(a[:12], b[:12]) })
	return strings.Join(slices.Concat(v.Problems, s.eventLog, []string{fmt.Sprintf("item %d:", item)}, of), "\n")
}
