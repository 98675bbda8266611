package world

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Day is a working day of several teams, whose pipelines release side by side. [ParseDay] returns one with the defaults.
//
// The teams are a, b, c and so on. The gateway calls the first service of each team, such as a1, and that calls the
// second one, a2. Each team has a channel such as team-a, and the channel joint has all services.
type Day struct {
	Teams    int
	Pairs    int    // so many teams have a second service
	IsShared bool   // all teams have only the channel shop
	Ramp     string // a key of ramps
	Pushes   []Push
}

// Push is a commit that starts a job. It is written services@time,twist/delay, such as a1+b1@2m,cancel/40s.
// The version of the first push is v2, that of the second v3, and so on. It is also the name of the release.
type Push struct {
	Services []string
	At       time.Duration
	Twists   []Twist
}

// Twist is something that happens to the job of a push, or to its version.
type Twist struct {
	Kind  string
	Delay time.Duration
}

// The kinds of a [Twist].
const (
	twistBad = "bad" // the first service of the push fails from the start

	// With these, that service begins to fail some time after the release has completed. The kind is the remedy of its team.
	twistRollback        = "rollback"
	twistRollbackService = "rollback-service"
	twistRevert          = "revert"
	twistFix             = "fix"

	twistDown = "down" // with a remedy: the service does not fail some calls, but ends and does not start again

	// These count from the start of the job, which may still wait then. After shutdown and kill, it runs no further step.
	twistCancel   = "cancel"
	twistShutdown = "shutdown"
	twistKill     = "kill"
	twistCut      = "cut" // the command loses Nacos for a time, and goes on

	twistPause  = "pause"  // it counts from the beginning of the release
	twistRepeat = "repeat" // it counts from the end of the job
)

var (
	remedies      = []string{twistRollback, twistRollbackService, twistRevert, twistFix}
	interruptions = []string{twistCancel, twistShutdown, twistKill, twistCut}
	twistKinds    = slices.Concat([]string{twistBad, twistDown, twistPause, twistRepeat}, remedies, interruptions)
)

const (
	jointChannel       = "joint"
	minTeams, maxTeams = 3, 10
)

func defaultDay() Day { return Day{Teams: minTeams, Ramp: "short"} }

func (d *Day) settings() []setting {
	return []setting{
		newSetting("teams", &d.Teams, strconv.Atoi), newSetting("pairs", &d.Pairs, strconv.Atoi),
		newSetting("shared", &d.IsShared, strconv.ParseBool),
		newSetting("ramp", &d.Ramp, func(text string) (string, error) { return text, nil }),
	}
}

// ParseDay reads settings and pushes, such as "teams=4 a1@0s,revert/5m a1+b1@2m,cancel/40s,repeat/1m".
func ParseDay(text string) (Day, error) {
	d := defaultDay()
	for word := range strings.FieldsSeq(text) {
		if err := d.parseWord(word); err != nil {
			return d, fmt.Errorf("day: %q: %w", word, err)
		}
	}
	return d, d.validate()
}

func (d *Day) parseWord(word string) error {
	if name, text, isSetting := strings.Cut(word, "="); isSetting {
		return changeSetting(d.settings(), name, text)
	}
	parts := strings.Split(word, ",")
	services, at, _ := strings.Cut(parts[0], "@")
	p := Push{Services: strings.Split(services, "+")}
	var err error
	if p.At, err = time.ParseDuration(at); err != nil {
		return err
	}
	for _, part := range parts[1:] {
		kind, delay, hasDelay := strings.Cut(part, "/")
		t := Twist{Kind: kind}
		if t.Delay, err = time.ParseDuration(delay); hasDelay && err != nil {
			return err
		}
		p.Twists = append(p.Twists, t)
	}
	d.Pushes = append(d.Pushes, p)
	return nil
}

func (d Day) validate() error {
	if d.Teams < minTeams || d.Teams > maxTeams {
		return fmt.Errorf("day: got %d teams, want %d to %d", d.Teams, minTeams, maxTeams)
	}
	problems := []error{checkOneOf("ramp", d.Ramp, sortedKeys(ramps))}
	for _, p := range d.Pushes {
		for _, service := range p.Services {
			problems = append(problems, checkOneOf("service", service, d.services()))
		}
		for _, t := range p.Twists {
			problems = append(problems, checkOneOf("twist", t.Kind, twistKinds))
		}
	}
	return errors.Join(problems...)
}

// String returns the text for [ParseDay], without the settings that have their default.
func (d Day) String() string {
	words := changedSettings(d.settings(), new(defaultDay()).settings())
	for _, p := range d.Pushes {
		parts := []string{strings.Join(p.Services, "+") + "@" + p.At.String()}
		for _, t := range p.Twists {
			parts = append(parts, strings.TrimSuffix(t.Kind+"/"+t.Delay.String(), "/0s"))
		}
		words = append(words, strings.Join(parts, ","))
	}
	return strings.Join(words, " ")
}

// twist returns the first twist that has one of the kinds.
func (p Push) twist(kinds ...string) (t Twist, isFound bool) {
	if i := slices.IndexFunc(p.Twists, func(t Twist) bool { return slices.Contains(kinds, t.Kind) }); i >= 0 {
		return p.Twists[i], true
	}
	return t, false
}

// servicesOfTeam returns the services of the team with an index.
func (d Day) servicesOfTeam(i int) []string {
	letter := string(rune('a' + i))
	if i < d.Pairs {
		return []string{letter + "1", letter + "2"}
	}
	return []string{letter + "1"}
}

func (d Day) services() (all []string) {
	for i := range d.Teams {
		all = append(all, d.servicesOfTeam(i)...)
	}
	return all
}

// teamOf returns the team of a service. That is also the name of the team's channel.
func teamOf(service string) string { return "team-" + service[:1] }

// channels returns the services of each channel.
func (d Day) channels() map[string][]string {
	if d.IsShared {
		return map[string][]string{channelName: d.services()}
	}
	all := map[string][]string{jointChannel: d.services()}
	for _, service := range d.services() {
		all[teamOf(service)] = append(all[teamOf(service)], service)
	}
	return all
}

// channelFor returns the channel that releases the services.
func (d Day) channelFor(services []string) string {
	team := teamOf(services[0])
	switch {
	case d.IsShared:
		return channelName
	case slices.ContainsFunc(services, func(service string) bool { return teamOf(service) != team }):
		return jointChannel
	}
	return team
}

// dayRate is the number of requests a second in a day. Each request calls each service once.
const dayRate = 3

// story returns the system of the day, with one process of each service and colour.
func (d Day) story() Story {
	s := defaultStory()
	s.Processes, s.Rate, s.Shop = 1, dayRate, &Shop{names: d.services(), members: map[string]shopService{}}
	for i := range d.Teams {
		caller := gateway
		for _, service := range d.servicesOfTeam(i) {
			s.Shop.members[service] = shopService{name: service, callers: callRates{caller: shopRate}} // all calls of its caller
			caller = service
		}
	}
	return s
}
