package nacos

import "github.com/bluegreen-go/bluegreen/sdk"

// wireVersionSets is an [sdk.LineReport] with all of its version sets: a set that is missing here counts
// as unused and may be deleted.
type wireVersionSets struct {
	Name     string      `json:"n"`
	Revision int64       `json:"r,omitempty"`
	Problem  string      `json:"p,omitempty"`
	Open     []wireUnits `json:"o,omitempty"`
}

// wireUnits is an [sdk.Units].
type wireUnits struct {
	Set    string `json:"s"`
	Count  int64  `json:"n"`
	Closed bool   `json:"c,omitempty"`
}

func toWireVersionSets(all []sdk.LineReport) (out []wireVersionSets) {
	for _, l := range all {
		w := wireVersionSets{Name: l.Line, Revision: l.Revision, Problem: truncateText(l.Problem)}
		for _, u := range l.Open {
			w.Open = append(w.Open, wireUnits(u))
		}
		out = append(out, w)
	}
	return out
}

func fromWireVersionSets(all []wireVersionSets) (out []sdk.LineReport) {
	for _, w := range all {
		l := sdk.LineReport{Line: w.Name, Revision: w.Revision, Problem: w.Problem}
		for _, u := range w.Open {
			l.Open = append(l.Open, sdk.Units(u))
		}
		out = append(out, l)
	}
	return out
}
