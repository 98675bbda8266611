package plan

// ErrorLogs limits the number of log records at level Error and above for requests of the colour,
// as the processes report it.
type ErrorLogs struct {
	// Max is the limit per minute, over all processes.
	Max *float64 `yaml:"max,omitempty" json:"max,omitempty"`
	// PerRequest is the limit per request of the colour.
	PerRequest *float64 `yaml:"perRequest,omitempty" json:"perRequest,omitempty"`
	// Warnings includes the records at level Warn.
	Warnings bool `yaml:"warnings,omitempty" json:"warnings,omitempty"`
}

func (e *ErrorLogs) validate(v *validationErrors, field string) {
	v.require(e.Max != nil || e.PerRequest != nil, field, textNeedsLogLimit)
	v.require(e.Max == nil || *e.Max >= 0, field+".max", textNegative)
	v.require(e.PerRequest == nil || *e.PerRequest >= 0, field+".perRequest", textNegative)
}

func (*ErrorLogs) sideEffects(string) []Effect { return nil }
func (*ErrorLogs) defaultPhases() []Phase      { return newCodePhases() }
func (*ErrorLogs) checkSchedule(g *Gate, s *Step, isFirst bool) gateSchedule {
	return defaultCheckSchedule(g, s, isFirst)
}
