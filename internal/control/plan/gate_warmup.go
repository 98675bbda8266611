package plan

import (
	"strings"
	"time"
)

// WarmUp lists the conditions that the processes of a colour must meet before the colour is opened.
// Every condition that is set must be met.
type WarmUp struct {
	// Uptime is the minimum time since the start of each process.
	Uptime time.Duration `yaml:"uptime,omitempty" json:"uptime,omitempty"`
	// URL must return 2xx. The placeholders {{host}}, {{service}} and {{color}} stand for the
	// values of a process. With {{host}}, each process is checked.
	URL string `yaml:"url,omitempty" json:"url,omitempty"`
	// Command must exit with 0.
	Command string `yaml:"command,omitempty" json:"command,omitempty"`
}

// Target returns the URL for one process.
func (w *WarmUp) Target(host, service, color string) string {
	return strings.NewReplacer("{{host}}", host, "{{service}}", service, "{{color}}", color).Replace(w.URL)
}

// PerProcess reports whether each process is checked separately.
func (w *WarmUp) PerProcess() bool { return strings.Contains(w.URL, "{{host}}") }

func (w *WarmUp) validate(v *validationErrors, field string) {
	v.require(w.Uptime > 0 || w.URL != "" || w.Command != "", field, textNeedsWarmupCheck)
	v.require(w.Uptime >= 0, field+".uptime", textNegativeDuration, w.Uptime)
	v.require(w.URL == "" || isHTTPURL(w.Target("h", "s", "c")), field+".url", textNotHTTPURL, w.URL)
}

func (w *WarmUp) sideEffects(field string) (all []Effect) {
	if w.URL != "" {
		all = URL(w.URL).sideEffects(field + ".url")
	}
	if w.Command != "" {
		all = append(all, Command(w.Command).sideEffects(field+".command")...)
	}
	if *w != (WarmUp{Uptime: w.Uptime, URL: w.URL, Command: w.Command}) { // a new field is not harmless by default
		all = append(all, Effect{Field: field})
	}
	return all
}

func (*WarmUp) defaultPhases() []Phase { return []Phase{Ramping, Balancing, Returning} }
func (*WarmUp) checkSchedule(_ *Gate, s *Step, _ bool) gateSchedule {
	return gateSchedule{checkBeforeStep: s.Kind == Open}
}
