package world

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Story is a system, its release and what happens meanwhile. [Parse] returns one with the defaults.
// The new code goes to blue first.
type Story struct {
	Services  int           // 1: the gateway calls order; 2: order calls stock; 3: the gateway also calls pay
	Train     int           // if above 0, it replaces Services: so many services with versions of their own, see train.go
	Processes int           // of each service and colour
	Gateways  int           // processes outside the channel, which decide the requests
	Entry     string        // outside, or inside: there are no gateways, and order is the entry and calls pay
	Protocol  string        // between the services: http or grpc
	Rate      float64       // requests a second
	Capacity  float64       // calls a second above which a process of order fails, or of stock with Neighbors; 0: no limit
	Errors    float64       // percent of the calls of the last service that fail in all versions
	Broken    float64       // the same for the old code alone
	Loss      float64       // percent of the pushes of Nacos that are lost
	Ramp      string        // a key of ramps
	Deploy    string        // one of deployMethods
	Work      []string      // keys of workloads
	Differs   string        // a key of changes; "": the new code has the parts of the old code
	Guarded   string        // the service that has a guard in place of the SDK; "": none
	Feed      string        // the last service also consumes an ordered topic: steady, backlog, heavy or rare; "": it does not
	Delay     time.Duration // of the messages of the workload messages
	Events    []Event
	// Unattended means that no operator reacts. The story ends when the release is over or needs a person.
	Unattended bool
	FailsFast  bool // the first apply has --fail-fast
	// Pipeline means that no person takes part, and the jobs of a CI system release a train: see pipeline.go.
	Pipeline bool
	// KeepsAborted adds keepAborted: true to the plan. A train then waits for an operator after an abort, as other stories do.
	KeepsAborted bool
	// ForbidsWitness leaves verify: {witness: true} out of the plan.
	ForbidsWitness bool
	// DeclaresNothing means that the plan of a train does not declare its rare services as untried.
	DeclaresNothing bool
	// Rule is a gray rule that sends a percentage of the requests to a colour, such as green:80; "": none.
	// With blue:hard, it sends the requests of [Story.Hard].
	Rule string
	// IgnoresQuestions is how long the operator does nothing while the gate asks.
	IgnoresQuestions time.Duration
	// Gate adds a job behind a job.Gate, and says where its gate is: before-lock, behind-lock or no-lock; "": none.
	Gate string

	// Neighbors selects the services of neighborhood.go, and says which channels they have: inside, loose or apart.
	Neighbors string
	// Change is a good change in how order uses its neighbours: optional, joins, retry or cache; "": none.
	Change string
	// Hard is the percent of the requests that are hard: HardFor fails some of them, however often it tries.
	Hard    float64
	HardFor string // stock or mail
	// Callees is a number of further services that order calls and can do without.
	Callees int

	// RunnerClock is how far the clock of all commands is ahead of the clocks in the reports.
	RunnerClock time.Duration

	// Patience is the time after which clients give up; 0: they wait for each answer.
	Patience time.Duration
	// Impatient is the percent of the clients that leave at once.
	Impatient float64
	// Hedge is the time after which a caller sends a second call; 0: never.
	Hedge time.Duration

	// The text of a story lacks the following fields.

	Plan   string                              // lines of the plan that replace its ramp
	Code   func(Call) Effect                   // changes the behaviour of services; it is called concurrently
	RateAt func(elapsed time.Duration) float64 // replaces Rate
	Until  string                              // the story ends at this moment, if it has not ended before
	// FollowsAdvice means that the operator types plan, status and report, and only those other commands that status advises.
	FollowsAdvice bool
	// RecordsViews fills [Result.Views] and [Result.Chat].
	RecordsViews bool
	Shop         *Shop        // nil: a train has the services of train.go
	Application  *Application // nil: the services and the users are those of the model

	observesWitness bool           // see [RunAndJudgeWitness]
	window          *witnessWindow // of the run with a witness; nil in that run
	// Repeats is a number of releases that follow each other, in place of one with an operator.
	Repeats int
}

// Event is written kind:target/duration@moment+delay, such as kill:order-blue/30s@share-blue+1.5s.
type Event struct {
	Kind   string // a key of eventKinds
	Target string // for a process: the beginning of the name of its host, such as order-blue-0
	For    time.Duration
	// At is the moment after which the event happens, once:
	//   - start, or the number of a later publish of the rules or the release;
	//   - drain-, out-, deploy-, restore-, open- or share-, and a colour;
	//   - load-test, when green first gets more than its half, and last-watch, when it has its half back;
	//   - serve-v2 or serve-v3, the first call of the new code or of its fix, and replace, the apply of that fix;
	//   - accept-fix, when the fix first waits for an operator;
	//   - trial, when a colour first has a share in a rollback without a person, and returned, when it has its half;
	//   - job-end, when the first job of a pipeline has ended;
	//   - a status of the release, such as aborting or completed.
	At    string
	Delay time.Duration
}

func defaultStory() Story {
	return Story{Services: 2, Processes: 2, Gateways: 1, Entry: entryOutside, Protocol: protocolHTTP, Rate: 10, Ramp: "short", Deploy: deployAtOnce, HardFor: calleeService}
}

// setting is a field of a story as text.
type setting struct {
	name, text string
	set        func(text string) error
}

func newSetting[T any](name string, field *T, parse func(string) (T, error)) setting {
	return setting{name, fmt.Sprint(*field), func(text string) (err error) { *field, err = parse(text); return err }}
}

func changeSetting(all []setting, name, text string) error {
	for _, setting := range all {
		if setting.name == name {
			return setting.set(text)
		}
	}
	return errors.New("no such setting")
}

// changedSettings returns a word for each setting that differs from its default.
func changedSettings(all, defaults []setting) (words []string) {
	for i, setting := range all {
		if setting.text != defaults[i].text {
			words = append(words, setting.name+"="+setting.text)
		}
	}
	return words
}

func (s *Story) settings() []setting {
	number := func(text string) (float64, error) { return strconv.ParseFloat(text, 64) }
	word := func(text string) (string, error) { return text, nil }
	return []setting{
		newSetting("services", &s.Services, strconv.Atoi), newSetting("processes", &s.Processes, strconv.Atoi),
		newSetting("gateways", &s.Gateways, strconv.Atoi), newSetting("rate", &s.Rate, number),
		newSetting("capacity", &s.Capacity, number), newSetting("errors", &s.Errors, number), newSetting("loss", &s.Loss, number),
		newSetting("broken", &s.Broken, number), newSetting("unattended", &s.Unattended, strconv.ParseBool),
		newSetting("guarded", &s.Guarded, word), newSetting("feed", &s.Feed, word), newSetting("delay", &s.Delay, time.ParseDuration),
		newSetting("entry", &s.Entry, word), newSetting("protocol", &s.Protocol, word),
		newSetting("ramp", &s.Ramp, word), newSetting("deploy", &s.Deploy, word), newSetting("differs", &s.Differs, word),
		newSetting("gate", &s.Gate, word), newSetting("train", &s.Train, strconv.Atoi),
		newSetting("patience", &s.Patience, time.ParseDuration), newSetting("impatient", &s.Impatient, number),
		newSetting("hedge", &s.Hedge, time.ParseDuration), newSetting("runner-clock", &s.RunnerClock, time.ParseDuration),
		newSetting("no-witness", &s.ForbidsWitness, strconv.ParseBool),
		newSetting("undeclared", &s.DeclaresNothing, strconv.ParseBool),
		newSetting("keep-aborted", &s.KeepsAborted, strconv.ParseBool), newSetting("pipeline", &s.Pipeline, strconv.ParseBool),
		newSetting("rule", &s.Rule, word), newSetting("unanswered", &s.IgnoresQuestions, time.ParseDuration),
		newSetting("neighbors", &s.Neighbors, word), newSetting("change", &s.Change, word),
		newSetting("hard", &s.Hard, number), newSetting("hard-for", &s.HardFor, word), newSetting("callees", &s.Callees, strconv.Atoi),
		{"work", strings.Join(s.Work, ","), func(text string) error { s.Work = strings.Split(text, ","); return nil }},
	}
}

// Parse reads settings and events, such as "rate=40 work=jobs bad:stock-fails@start outage/40s@aborting".
func Parse(text string) (Story, error) {
	s := defaultStory()
	for word := range strings.FieldsSeq(text) {
		if err := s.parseWord(word); err != nil {
			return s, fmt.Errorf("story: %q: %w", word, err)
		}
	}
	return s, s.validate()
}

func (s *Story) parseWord(word string) (err error) {
	if name, text, isSetting := strings.Cut(word, "="); isSetting {
		return changeSetting(s.settings(), name, text)
	}
	cutDuration := func(text, separator string) (string, time.Duration) {
		before, after, isFound := strings.Cut(text, separator)
		d, parseErr := time.ParseDuration(after)
		if isFound {
			err = errors.Join(err, parseErr)
		}
		return before, d
	}
	var e Event
	what, when, _ := strings.Cut(word, "@")
	what, e.For = cutDuration(what, "/")
	e.At, e.Delay = cutDuration(when, "+")
	e.Kind, e.Target, _ = strings.Cut(what, ":")
	s.Events = append(s.Events, e)
	return err
}

func (s Story) validate() error {
	problems := []error{checkOneOf("ramp", s.Ramp, sortedKeys(ramps)), checkOneOf("deploy", s.Deploy, deployMethods)}
	problems = append(problems, checkOneOf("entry", s.Entry, []string{entryOutside, entryInside}))
	problems = append(problems, checkOneOf("protocol", s.Protocol, []string{protocolHTTP, protocolGRPC}))
	problems = append(problems, checkOneOf("gate", s.Gate, []string{"", gateBeforeLock, gateBehindLock, gateWithoutLock}))
	if min(s.Services, s.Processes, s.Gateways) < 1 || s.Services > len(allServices) {
		problems = append(problems, errors.New("story: want 1 to 3 services, and at least one process and one gateway"))
	}
	if s.Deploy == deployNothing && !slices.Contains(s.Work, "config") {
		problems = append(problems, errors.New("story: deploy=none needs work=config"))
	}
	if s.Deploy == deployNothing && s.Differs != "" {
		problems = append(problems, errors.New("story: differs needs a deployment"))
	}
	problems = append(problems, checkOneOf("difference", s.Differs, sortedKeys(changes)), s.validateGuarded(), s.validateTrain(), s.validatePipeline(), s.validateNeighborhood())
	if s.Feed != "" || s.hasEvent("burst") && !s.hasNeighborhood() {
		problems = append(problems, checkOneOf("feed", s.Feed, []string{feedSteady, feedBacklog, feedHeavy, feedRare}))
	}
	for _, name := range s.Work {
		problems = append(problems, checkOneOf("work", name, sortedKeys(workloads)))
	}
	for _, e := range s.Events {
		problems = append(problems, checkOneOf("event", e.Kind, sortedKeys(eventKinds())))
		if _, err := strconv.Atoi(e.At); err != nil {
			problems = append(problems, checkOneOf("moment", e.At, slices.Concat(forwardMoments, otherMoments)))
		}
		if e.Kind == "old" {
			problems = append(problems, checkOneOf("fault of the old code", e.Target, oldKinds))
		}
		if e.Kind == "zone" {
			problems = append(problems, checkOneOf("colour of the zone", zoneColor(e.Target).String(), []string{"blue", "green"}))
		}
		if e.Kind == "bad" {
			problems = append(problems, checkOneOf("bad code", parseBadCode(e.Target).kind, slices.Concat(badKinds, loadKinds, undoneKinds, faintKinds, leavingKinds, neighborKinds)))
		}
	}
	return errors.Join(problems...)
}

func (s *Story) hasEvent(kind string) bool {
	return slices.ContainsFunc(s.Events, func(e Event) bool { return e.Kind == kind })
}

func checkOneOf(what, value string, known []string) error {
	if slices.Contains(known, value) {
		return nil
	}
	return fmt.Errorf("story: unknown %s %q: want one of %s", what, value, strings.Join(known, ", "))
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// String returns the text for [Parse], without the settings that have their default.
func (s Story) String() string {
	words := changedSettings(s.settings(), new(defaultStory()).settings())
	for _, e := range s.Events {
		words = append(words, e.String())
	}
	return strings.Join(words, " ")
}

// String returns the event as a word of a story.
func (e Event) String() string {
	text := e.Kind
	if e.Target != "" {
		text += ":" + e.Target
	}
	if e.For != 0 {
		text += "/" + e.For.String()
	}
	if text += "@" + e.At; e.Delay != 0 {
		text += "+" + e.Delay.String()
	}
	return text
}

// Shrink returns the story without the events and settings that stillFails does not need.
func Shrink(s Story, stillFails func(Story) bool) Story {
	words := strings.Fields(s.String())
	for i := range slices.Backward(words) {
		fewer := slices.Delete(slices.Clone(words), i, i+1)
		if smaller, err := Parse(strings.Join(fewer, " ")); err == nil && stillFails(smaller) {
			s, words = smaller, fewer
		}
	}
	return s
}
