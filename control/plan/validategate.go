package plan

import (
	"fmt"
	"slices"
	"time"
)

func (g *Gate) validate(v *problems, field string) {
	v.one(field, "command, url, prometheus, errorLogs, headroom, split, warmUp and score",
		g.Command != "", g.URL != "", g.Prometheus != nil, g.ErrorLogs != nil, g.Headroom != nil, g.Split != nil, g.WarmUp != nil, g.Score != nil)
	v.check(g.URL == "" || isHTTP(g.URL), field+".url", "%q is not an HTTP URL", g.URL)
	for j, phase := range g.In {
		v.check(slices.Contains(gated, phase), fmt.Sprintf("%s.in[%d]", field, j), "%q (want one of %v)", phase, gated)
	}
	v.check(g.Every >= 0, field+".every", "%s is negative", g.Every)
	v.check(g.Timeout >= 0, field+".timeout", "%s is negative", g.Timeout)
	v.check(g.Patience >= 0, field+".patience", "%s is negative", g.Patience)
	v.check(g.Bear >= 0, field+".bear", "%d is negative", g.Bear)
	policies := []string{"", Fail, Pass}
	v.check(slices.Contains(policies, g.NoData), field+".noData", "%q (want fail or pass)", g.NoData)
	v.check(slices.Contains(policies, g.NoAnswer), field+".noAnswer", "%q (want fail or pass)", g.NoAnswer)
	g.Prometheus.validate(v, field+".prometheus")
	g.ErrorLogs.validate(v, field+".errorLogs")
	g.Headroom.validate(v, field+".headroom")
	g.Split.validate(v, field+".split")
	g.WarmUp.validate(v, field+".warmUp")
	g.Score.validate(v, field+".score")
}

// one checks that exactly one of the named fields is set.
func (p *problems) one(field, names string, set ...bool) {
	n := 0
	for _, is := range set {
		if is {
			n++
		}
	}
	p.check(n == 1, field, "want one of %s", names)
}

func (q *Query) validate(v *problems, field string) {
	if q == nil {
		return
	}
	v.check(isHTTP(q.Address), field+".address", "%q is not an HTTP URL", q.Address)
	v.check(q.Query != "", field+".query", "is missing")
	v.check(q.Min != nil || q.Max != nil || q.Compare != nil, field, "want min, max or compare")
	if q.Worst != nil {
		above := q.Max != nil && *q.Worst > *q.Max && q.Min == nil
		below := q.Min != nil && *q.Worst < *q.Min && q.Max == nil
		v.check(above || below, field+".worst", "want one of max, with worst above it, and min, with worst below it")
	}
	v.check(q.MinSamples >= 0, field+".minSamples", "%g is negative", q.MinSamples)
	v.check((q.Samples != "") == (q.MinSamples > 0), field+".minSamples", "want samples and minSamples, or none of them")
	if c := q.Compare; c != nil {
		v.check(c.Ratio != nil || c.Difference != nil, field+".compare", "want ratio, difference or both")
		v.check(c.Ratio == nil || *c.Ratio > 0, field+".compare.ratio", "is not positive")
		v.check(c.Difference == nil || *c.Difference >= 0, field+".compare.difference", "is negative")
	}
}

func (e *ErrorLogs) validate(v *problems, field string) {
	if e == nil {
		return
	}
	v.check(e.Max != nil || e.PerRequest != nil, field, "want max, perRequest or both")
	v.check(e.Max == nil || *e.Max >= 0, field+".max", "is negative")
	v.check(e.PerRequest == nil || *e.PerRequest >= 0, field+".perRequest", "is negative")
}

func (h *Headroom) validate(v *problems, field string) {
	if h == nil {
		return
	}
	v.check(h.Limit == 0 || h.Limit >= 1, field+".limit", "%g is below 1", h.Limit)
	positive(v, field+".capacity", h.Capacity, "a number")
	positive(v, field+".inFlight", h.InFlight, "a number")
	positive(v, field+".p99", h.P99, "a time")
}

// positive checks a map from service or service/colour to a value above 0.
func positive[V float64 | time.Duration](v *problems, field string, values map[string]V, kind string) {
	for who, n := range values {
		v.check(n > 0 && replicaName.MatchString(who), field+"."+who, "want service or service/colour, and %s above 0", kind)
	}
}

func (s *Split) validate(v *problems, field string) {
	if s == nil {
		return
	}
	v.check(s.Tolerance >= 0 && s.Tolerance < 100*basis, field+".tolerance", "%s is not from 0 to below 100", s.Tolerance)
	v.check(s.MinSamples >= 0, field+".minSamples", "%d is negative", s.MinSamples)
}

func (w *WarmUp) validate(v *problems, field string) {
	if w == nil {
		return
	}
	v.check(w.Uptime > 0 || w.URL != "" || w.Command != "", field, "want uptime, url, command or several of them")
	v.check(w.Uptime >= 0, field+".uptime", "%s is negative", w.Uptime)
	v.check(w.URL == "" || isHTTP(w.Target("h", "s", "c")), field+".url", "%q is not an HTTP URL", w.URL)
}

func (s *Score) validate(v *problems, field string) {
	if s == nil {
		return
	}
	v.check(s.Floor > 0 && s.Floor <= 1, field+".floor", "%g is not above 0 and up to 1", s.Floor)
	v.check(len(s.Of) > 0, field+".of", "is empty")
	names := map[string]bool{}
	for i := range s.Of {
		m, at := &s.Of[i], fmt.Sprintf("%s.of[%d]", field, i)
		v.check(gateName.MatchString(m.Name) && !names[m.Name], at+".name", "%q: want a name of its own", m.Name)
		names[m.Name] = true
		v.check(m.Weight >= 0, at+".weight", "%g is negative", m.Weight)
		v.check(m.Floor >= 0 && m.Floor <= 1, at+".floor", "%g is not from 0 to 1", m.Floor)
		v.one(at, "command, url, prometheus and errorLogs", m.Command != "", m.URL != "", m.Prometheus != nil, m.ErrorLogs != nil)
		v.check(m.URL == "" || isHTTP(m.URL), at+".url", "%q is not an HTTP URL", m.URL)
		m.Prometheus.validate(v, at+".prometheus")
		m.ErrorLogs.validate(v, at+".errorLogs")
	}
}
