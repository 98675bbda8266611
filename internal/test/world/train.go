package world

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// A train is a channel of many services, released by a plan with deploy.versions. The gateway calls order and pay, and
// order calls stock. These three call a tail of ever quieter services, whose last one gets no call. The first plan
// changes order, stock and each second service of the tail.

const (
	looseService   = "coupon" // order calls it, and it is in no channel
	foreignService = "ledger" // pay calls it, and it is in the other channel
	otherChannel   = "depot"

	patchVersion = "v4" // a team deploys it without a release

	busyBystander = 3 // its number in the tail; only the unchanged pay calls it

	minTrain, maxTrain = 5, 100
	maxHosts           = 250
)

func (s *Story) validateTrain() error {
	switch hosts := 2 * s.Processes * (s.Train + 2); {
	case s.Train == 0 && slices.ContainsFunc(trainKinds, s.hasEvent):
		return fmt.Errorf("story: the events %q need the setting train", trainKinds)
	case s.Train == 0:
		return nil
	case s.Train < minTrain, s.Train > maxTrain, hosts > maxHosts:
		return fmt.Errorf("story: a train has %d to %d services, and at most %d hosts", minTrain, maxTrain, maxHosts)
	case s.Differs != "", s.Guarded != "", s.Entry != entryOutside, s.hasEvent("replace"), slices.Contains(s.Work, "config"):
		return errors.New("story: a train cannot have differs, guarded, entry=inside, work=config or the event replace")
	}
	return nil
}

func tailName(i int) string { return fmt.Sprintf("tail%02d", i) }

// tail returns the quiet services of a train, the busiest first.
func (s *Story) tail() (names []string) {
	for i := range s.Train - len(allServices) {
		names = append(names, tailName(i+1))
	}
	return names
}

// tailNumber returns the number of a service in the tail, or 0.
func tailNumber(service string) int {
	n, _ := strconv.Atoi(strings.TrimPrefix(service, "tail"))
	return n
}

// neighbors returns the services with colours that are not in the channel at first.
func (s *Story) neighbors() []string {
	if s.Train == 0 || s.Shop != nil {
		return nil
	}
	return []string{looseService, foreignService}
}

func (s *Story) calleesInTrain(service string) []string {
	callees := map[string][]string{gateway: {"order", "pay"}, "order": {"stock", looseService}, "pay": {foreignService}}[service]
	for i := 0; slices.Contains(allServices, service) && i < s.Train-len(allServices); i++ {
		if allServices[i%len(allServices)] == service {
			callees = append(callees, tailName(i+1))
		}
	}
	return callees
}

// skipsCall draws whether a request does without a callee.
func (p *process) skipsCall(service string) bool {
	w, n := p.world, tailNumber(service)
	switch {
	case w.Shop != nil:
		return !w.random.happens(w.Shop.percentOfCalls(p.host.service, service))
	case slices.Contains(w.neighbors(), service):
		return w.random.happens(75)
	case n == 0:
		return false
	case n == w.Train-len(allServices):
		return true
	case n == busyBystander:
		return w.random.happens(50)
	}
	return !w.random.happens(percentOfTail(n))
}

// percentOfTail returns the percentage of its caller's requests that call a service of the tail.
func percentOfTail(n int) float64 { return 50 / float64(n*n) }

// callRateOf returns the calls a second that a service of a train gets at least.
func (s *Story) callRateOf(service string) (rate float64) {
	switch n := tailNumber(service); {
	case s.Shop != nil:
		for _, part := range s.Shop.members[service].callers {
			rate += part
		}
		return rate
	case n == 0:
		return s.Rate
	case n == s.Train-len(allServices):
		return 0
	default:
		return s.Rate * percentOfTail(n) / 100
	}
}

// label returns the version that a service reports for a code. In a train, each service has its own versions, which
// look like numbers and end with a zero.
func (s *Story) label(service, code string) string {
	if s.Train == 0 {
		return code
	}
	return fmt.Sprintf("%d.%s0", 1+slices.Index(slices.Concat(s.services(), s.neighbors()), service), code[1:])
}

// codeOf is the inverse of label. It returns "" for a version that the service does not have.
func (s *Story) codeOf(service, version string) string {
	for _, code := range []string{oldVersion, newVersion, fixVersion, patchVersion} {
		if s.label(service, code) == version {
			return code
		}
	}
	return ""
}

// trainKinds lists the events that only a train has.
var trainKinds = []string{"hotfix", "leave", "join", "back", "patch", "move", "undo", "spoil"}

// firstLines returns the code of each service in the first plan.
func (s *Story) firstLines() map[string]string {
	lines := map[string]string{}
	for _, service := range s.services() {
		if s.changesFirst(service) {
			lines[service] = newVersion
		}
	}
	return lines
}

func (s *Story) changesFirst(service string) bool {
	if s.Shop != nil {
		return s.Shop.members[service].isChanged
	}
	return service != "pay" && tailNumber(service)%2 == 0
}

// labels returns the version for the code of each service.
func (s *Story) labels(lines map[string]string) map[string]string {
	versions := map[string]string{}
	for service, code := range lines {
		versions[service] = s.label(service, code)
	}
	return versions
}

// versionsField returns the field deploy.versions for the code of each service.
func (s *Story) versionsField(lines map[string]string) string {
	var entries []string
	for _, service := range sortedKeys(lines) {
		entries = append(entries, service+": "+s.label(service, lines[service]))
	}
	return "versions: {" + strings.Join(entries, ", ") + "}"
}

// changeLine returns an event that changes the entry of its target in the plan, and applies that with --replace. The
// code "" removes the entry. After the end of a release, the entry is a release of its own.
func changeLine(code string) func(*world, Event) {
	return func(w *world, e Event) {
		release, lines := w.rules.Load().Release.ID, w.wishes.lastPlan()
		if rec := w.record.Load(); rec.State.Over() {
			release, lines = fmt.Sprint("after-", rec.Revision), map[string]string{}
		}
		if lines[e.Target] = code; code == "" {
			delete(lines, e.Target)
		}
		if w.operator.wantsRollback.Load() {
			return
		}
		w.operator.hasReplaced.Store(true)
		w.wishes.addPlan(lines)
		w.startCommand("apply", "--replace", w.writePlan(cmp.Or(release, newVersion)))
		w.reach("replace")
		w.raiseFor(&w.operator.absences, reactionTime)
	}
}

// patch gives a service another version by a rolling restart, as its team would without bluegreen.
func (w *world) patch(e Event) {
	w.wishes.onPatch(e.Target)
	for _, h := range w.fleet.find(e.Target + "-") {
		withLock(&w.fleet.mu, func() { w.fleet.templates[h.group] = patchVersion })
		h.installed.Store(patchVersion)
		w.stopProcess(h, 0)
		for h.isDisturbed() && !h.isRemoved.Load() {
			if !pause.For(w.ctx, time.Second) {
				return
			}
		}
	}
}

// isSpoiled reports whether the new code of order breaks an unchanged process, as by wrong arguments or shared data.
func (p *process) isSpoiled() bool {
	w := p.world
	return w.spoiled.Load() == p.host.service && w.fleet.installedOn(group{allServices[0], p.host.color}) == newVersion
}

// move takes a service to the other channel.
func (w *world) move(e Event) {
	rest := slices.DeleteFunc(slices.Clone(w.rules.Load().Services), func(service string) bool { return service == e.Target })
	if w.command("channel", "set", channelName, "--services", strings.Join(rest, ",")) {
		w.wishes.onMove(e.Target)
		w.command("channel", "set", otherChannel, "--services", foreignService+","+e.Target)
	}
}

// undo types rollback once. Only a change of a released service is a reason to refuse it.
func (w *world) undo(Event) {
	const refused = 4
	mustRefuse := w.record.Load().State.Status == record.Completed && w.wishes.hasDrifted()
	if code := <-w.startCommand("rollback", channelName).exitCode; (code == refused) != mustRefuse {
		w.judge.breaks(exact, "rollback exits %d; a released service has changed or moved: %t", code, mustRefuse)
	}
}

// DrawTrain returns the story of a seed: a release night with up to three events, and often one more the next morning.
func DrawTrain(seed uint64) Story {
	r := rand.New(rand.NewPCG(seed, 30))
	s := defaultStory()
	s.Train, s.Processes, s.Rate = oneOf(r, 5, 5, 6, 8), oneOf(r, 1, 1, 2), oneOf(r, 2., 4)
	s.Ramp = oneOf(r, "quick", "quick", "quick", "short")
	s.Deploy = oneOf(r, deployAtOnce, deployAtOnce, deployEarly, deploySlowly, deployInBatches)
	s.Protocol = oneOf(r, protocolHTTP, protocolHTTP, protocolGRPC)
	s.Work = oneOf(r, nil, nil, nil, []string{"jobs"}, []string{"messages"})
	add := func(kind, target, at string, delay time.Duration) {
		s.Events = append(s.Events, Event{Kind: kind, Target: target, At: at, Delay: delay + time.Duration(r.IntN(5000))*ms})
	}
	night, changed := forwardMoments[1:len(forwardMoments)-1], sortedKeys(s.firstLines())
	switch mend := oneOf(r, "hotfix", "leave"); r.IntN(5) {
	case 0:
		add("bad", "stock-"+oneOf(r, "fails", "hangs", "crashes"), "start", 0)
		add(mend, "stock", "aborted", 0)
	case 1:
		add("bad", "stock-nostart", "start", 0)
		add(mend, "stock", "deploy-blue", 2*time.Minute)
	case 2:
		add("join", oneOf(r, tailName(1), looseService), oneOf(r, night...), 0)
	default:
		add(mend, oneOf(r, changed...), oneOf(r, night...), 0)
	}
	if r.IntN(3) == 0 {
		add("join", oneOf(r, tailName(1), looseService), "replace", oneOf[time.Duration](r, 30, 60)*time.Second)
	}
	if r.IntN(3) == 0 {
		s.Processes = 2
		add("patch", "pay", oneOf(r, night...), 0)
	}
	switch r.IntN(5) {
	case 0:
		add("rollback", "", "replace", oneOf[time.Duration](r, 10, 40, 90)*time.Second)
	case 1:
		add("back", oneOf(r, changed...), "completed", time.Minute)
	case 2, 3:
		add(oneOf(r, "patch", "move"), oneOf(r, "order", "pay", tailName(2)), "completed", time.Minute)
		add("undo", "", "completed", 3*time.Minute)
	}
	if r.IntN(10) == 0 { // instead, the new code breaks an unchanged service
		s.Events, s.Ramp = nil, "short"
		add("spoil", oneOf(r, tailName(1), "pay"), "start", 0)
	}
	s.KeepsAborted = r.IntN(2) == 0
	return s
}
