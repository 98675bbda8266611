package stories

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// The kinds of moments that a bad night must have.
const (
	momentOfRunner   = "the verdict of the runner"
	momentOfFallback = "a verdict without a runner"
	momentOfAlert    = "bad code without a runner"
	momentOfFailures = "failures that the record lacks"
	momentOfAbort    = "an aborted release"
	momentOfEnd      = "a release that is over"
)

// TestDisplaysAgree reads all displays every few seconds. They must agree with each other, with the runner, and with the ledger of
// the clients.
func TestDisplaysAgree(t *testing.T) {
	for name, tt := range map[string]struct {
		story string
		want  []string
	}{
		"the code goes bad while the runner is dead": {
			"kill-runner@share-blue+50s bad:order-fails@share-blue+85s run@share-blue+130s",
			[]string{momentOfRunner, momentOfFallback, momentOfAlert, momentOfFailures, momentOfAbort, momentOfEnd},
		},
		// The reports no longer have the outage when the second runner starts.
		"an outage in a long hold, and another runner": {
			"database:40/15s@share-blue+20s kill-runner@share-blue+200s run@share-blue+202s abort@share-blue+230s",
			[]string{momentOfRunner, momentOfFailures, momentOfAbort, momentOfEnd},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "services=1 processes=1 rate=12 no-witness=true "+tt.story)
			s.Plan, s.FollowsAdvice, s.RecordsViews = "drain: {steps: [25]}\nramp: {steps: [50], hold: 10m}", true, true
			r := tell(t, s, 1)
			seen := map[string]int{}
			for _, v := range r.Views {
				m, hasFailed := newMoment(t, v), t.Failed()
				m.checkCounts(r.Failures, seen)
				if m.checkOneFigure(); v.IsSteady {
					m.checkVerdict(seen)
				}
				if t.Failed() && !hasFailed {
					t.Logf("first at %v:\n%s\n%s", v.At, v.Texts["status"], v.Texts["panel"])
				}
			}
			checkChatAndApply(t, r)
			t.Logf("%d views: %v", len(r.Views), seen)
			for _, kind := range tt.want {
				if seen[kind] == 0 {
					t.Errorf("got no moment with %s", kind)
				}
			}
		})
	}
}

// moment is one view with its decoded JSON.
type moment struct {
	world.View

	t           *testing.T
	status, get boardJSON
	releases    []struct{ Failed int }
	report      struct {
		Users    timeline.Users
		Services struct{ Rows []struct{ Calls int } }
	}
}

type boardJSON struct {
	Health   *verdict.Health
	JudgedBy timeline.Source
	Users    timeline.Users
}

// textDisplays lists the displays that have both the verdict and the users in words.
var textDisplays = []string{"status", "get", "report", "panel"}

func newMoment(t *testing.T, v world.View) *moment {
	t.Helper()
	m := &moment{View: v, t: t}
	for name, into := range map[string]any{"status": &m.status, "get": &m.get, "report": &m.report, "releases": &m.releases} {
		text := v.Texts[name+" -o json"]
		object := text[strings.Index(text, "\n{")+1:] // warnings may precede it
		if json.NewDecoder(strings.NewReader(object)).Decode(into) != nil {
			t.Fatalf("%s prints no JSON:\n%s", name, text)
		}
	}
	m.Texts["report"] = strings.ReplaceAll(m.Texts["report"], `\`, "") // Markdown's escapes
	return m
}

// reportDelay is the longest time from the end of a request to the count of a display.
const reportDelay = 10 * time.Second

// checkFailed compares a count of failed requests with the ledger. The count is an estimate, which may lack a tenth.
func checkFailed(t *testing.T, display string, got int, at time.Time, failures []time.Time) {
	t.Helper()
	before := func(end time.Time) int {
		n, _ := slices.BinarySearchFunc(failures, end, time.Time.Compare)
		return n
	}
	if least, most := before(at.Add(-reportDelay))*9/10, before(at.Add(time.Second)); got < least || got > most {
		t.Errorf("%s: got %d failed requests at %v; the clients have seen %d to %d", display, got, at, least, most)
	}
}

var failedInRelease = regexp.MustCompile(`(\d+) of \d+ requests failed in the release`)

// failedIn returns the failed requests in a text; 0 if it names none.
func failedIn(text string) int {
	if m := failedInRelease.FindStringSubmatch(text); m != nil {
		n, _ := strconv.Atoi(m[1])
		return n
	}
	return 0
}

func (m *moment) checkCounts(failures []time.Time, seen map[string]int) {
	for _, name := range textDisplays {
		checkFailed(m.t, name, failedIn(m.Texts[name]), m.At, failures)
	}
	for name, users := range map[string]timeline.Users{"status": m.status.Users, "get": m.get.Users, "report": m.report.Users} {
		checkFailed(m.t, name+" -o json", int(users.Failed), m.At, failures)
	}
	checkFailed(m.t, "releases -o json", m.releases[0].Failed, m.At, failures)
	if m.status.Users.Failed > 2*m.Record.Watch().Tally.Failed+20 {
		seen[momentOfFailures]++
	}
	if m.IsSteady && m.Record.State.Status == record.Aborted {
		seen[momentOfAbort]++
		if rows := m.report.Services.Rows; len(rows) != 1 || rows[0].Calls < 100 {
			m.t.Errorf("got the services %+v after an abort, want the calls of the whole hold", rows)
		}
		if state := m.status.Users.State; state == timeline.AsBefore || !failedInRelease.MatchString(m.Texts["panel"]) {
			m.t.Errorf("got the state %q of the users after an abort, want its cost", state)
		}
	}
	if m.Record.State.Over() {
		seen[momentOfEnd]++
	}
}

// failuresOfService matches the figures of a finding, of harm and of a cause.
var failuresOfService = regexp.MustCompile(`\border[^:\n]*: (?:its callers saw )?([\d,]+ of [\d,]+) [a-z ]*fail(?:ed)? on blue`)

// checkOneFigure checks that no screen has two counts for the failures of the new code. The events below it have their own times.
func (m *moment) checkOneFigure() {
	for _, name := range textDisplays {
		screen, _, _ := strings.Cut(m.Texts[name], "\nEvents\n")
		screen, _, _ = strings.Cut(screen, "\n## Log\n")
		if found := failuresOfService.FindAllString(screen, -1); len(found) > 1 {
			m.t.Errorf("%s has the failures of order %d times: %q", name, len(found), found)
		}
	}
}

const fallbackNote = "judged from the reports"

func (m *moment) checkVerdict(seen map[string]int) {
	h := m.status.Health
	age := m.At.Sub(m.Stored.JudgedAt)
	switch isCompared := len(m.Record.ComparingGates()) > 0 && m.Record.Step().Kind == plan.Share; {
	case isCompared && age < 15*time.Second:
		seen[momentOfRunner]++
		m.wantSource(timeline.ByRunner)
		m.checkVerdictOfRunner()
	case isCompared && age > 25*time.Second && h != nil:
		seen[momentOfFallback]++
		m.wantSource(timeline.ByReports)
		m.checkFallback(seen)
	case m.Record.State.Status == record.Aborted && m.Record.IsReasonAVerdict():
		m.wantSource(timeline.ByRunner)
		m.wantMetric(verdict.Worse)
		for _, name := range append([]string{"controller"}, textDisplays...) {
			m.wantText(name, m.Stored.Health.Findings[0].String())
		}
	}
}

func (m *moment) checkVerdictOfRunner() {
	stored := m.Stored.Health
	if len(stored.Findings) == 0 && m.isHarmShown() { // the displays do not call such code healthy
		return
	}
	for _, name := range append([]string{"controller"}, textDisplays...) {
		if m.wantText(name, stored.String()); strings.Contains(m.Texts[name], fallbackNote) {
			m.t.Errorf("%s says that the runner has no verdict", name)
		}
	}
	m.wantMetric(stored.State)
}

func (m *moment) checkFallback(seen map[string]int) {
	if m.isHarmShown() && len(m.status.Health.Findings) == 0 {
		return
	}
	for _, name := range append([]string{"controller"}, textDisplays...) {
		m.wantText(name, fallbackNote)
	}
	if m.status.Health.State == verdict.Worse {
		seen[momentOfAlert]++
		m.wantMetric(verdict.Worse)
		m.wantText("controller", "worse: order")
	}
}

// isHarmShown reports whether users suffer in a display. The panel has read the reports up to a second earlier than the others.
func (m *moment) isHarmShown() bool {
	return m.status.Users.Suffer() || m.get.Users.Suffer() || regexp.MustCompile(`Users: (possibly )?worse`).MatchString(m.Texts["panel"])
}

func (m *moment) wantSource(want timeline.Source) {
	if m.status.JudgedBy != want || m.get.JudgedBy != want {
		m.t.Errorf("at %v: status has a verdict by %q, and get by %q; want %q\n%s", m.At, m.status.JudgedBy, m.get.JudgedBy, want, m.Texts["status"])
	}
}

func (m *moment) wantText(display, want string) {
	if !strings.Contains(m.Texts[display], want) {
		m.t.Errorf("%s lacks %q:\n%s", display, want, m.Texts[display])
	}
}

func (m *moment) wantMetric(want verdict.State) {
	series := regexp.MustCompile(fmt.Sprintf(`(?m)^bluegreen_channel_health\{.*"%s".*\} 1$`, want))
	if !series.MatchString(m.Texts["metrics"]) {
		m.t.Errorf("the metrics lack the verdict %s: %q", want, regexp.MustCompile(`bluegreen_channel_health\{.*`).FindAllString(m.Texts["metrics"], -1))
	}
}

// checkChatAndApply checks the two displays that write when something happens.
func checkChatAndApply(t *testing.T, r world.Result) {
	t.Helper()
	last := r.Views[len(r.Views)-1]
	stops := 0
	for _, m := range r.Chat {
		if m.Event != plan.AbortEnded && m.Event != plan.Finished {
			continue
		}
		stops++
		checkFailed(t, "chat", failedIn(m.Text), m.At, r.Failures)
		if !strings.Contains(strings.ReplaceAll(last.Texts["report"], `\`, ""), m.Why) || !strings.Contains(last.Texts["status"], m.Cause) {
			t.Errorf("the report or the status lack the reason or the cause in the chat: %+v", m)
		}
	}
	if stops < 2 {
		t.Errorf("got %d messages about the abort and the end, want 2", stops)
	}
	ends := regexp.MustCompile(`(?m) (?:apply|run|rollback)/\d+: (users: .*)$`).FindAllStringSubmatch(r.Journal, -1)
	if len(ends) == 0 || !strings.Contains(last.Texts["status"], ends[len(ends)-1][1]) {
		t.Errorf("the runner ends with %q, but status says\n%s", ends, last.Texts["status"])
	}
}
