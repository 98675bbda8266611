package plan

import "time"

// Headroom limits the load per process of the colour that gets more traffic in a step. A plan
// without such a gate has one with the defaults, named [HeadroomName].
type Headroom struct {
	// Off disables the gate.
	Off bool `yaml:"off,omitempty" json:"off,omitempty"`
	// Limit is the highest allowed load of a process. It is a multiple of the highest load that a
	// process of the service has shown; 0: [DefaultHeadroom].
	Limit float64 `yaml:"limit,omitempty" json:"limit,omitempty"`
	// Capacity is the number of requests per second that one process can handle, by service or
	// service/colour. It replaces the limit that is based on the load so far.
	Capacity map[string]float64 `yaml:"capacity,omitempty" json:"capacity,omitempty"`
	// InFlight is the same for the number of requests in flight.
	InFlight map[string]float64 `yaml:"inFlight,omitempty" json:"inFlight,omitempty"`
	// P99 is the highest 99th percentile of the request duration in a process at which its colour
	// may get more traffic, by service or service/colour. It replaces the default, which is Limit
	// times the median of the service's processes.
	P99 map[string]time.Duration `yaml:"p99,omitempty" json:"p99,omitempty"`
}

func (h *Headroom) validate(v *validationErrors, field string) {
	v.require(h.Limit == 0 || h.Limit >= 1, field+".limit", textBelowOne, h.Limit)
	validatePositive(v, field+".capacity", h.Capacity, "a number")
	validatePositive(v, field+".inFlight", h.InFlight, "a number")
	validatePositive(v, field+".p99", h.P99, "a time")
}

// validatePositive checks a map from service or service/colour to a value above 0.
func validatePositive[V float64 | time.Duration](v *validationErrors, field string, values map[string]V, kind string) {
	for who, n := range values {
		v.require(n > 0 && replicaKeyPattern.MatchString(who), field+"."+who, textBadCapacity, kind)
	}
}

func (*Headroom) sideEffects(string) []Effect { return nil }
func (*Headroom) defaultPhases() []Phase      { return []Phase{Draining, Verifying} }
func (h *Headroom) isOff() bool               { return h.Off }

func (*Headroom) checkSchedule(_ *Gate, s *Step, _ bool) gateSchedule {
	return gateSchedule{checkBeforeStep: s.Kind == Share || s.Kind == Close}
}
