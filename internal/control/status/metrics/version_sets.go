package metrics

import "github.com/bluegreen-go/bluegreen/sdk"

// addVersionSetMetrics adds the processes and open units of each series of version sets, see package sdk/line.
func (b *metricList) addVersionSetMetrics(reports []sdk.Report) {
	type group struct{ line, service string }
	type set struct{ line, name string }
	count, bad, units := map[group]int{}, map[group]int{}, map[set]int64{}
	for i := range reports {
		for _, l := range reports[i].Lines {
			g := group{l.Line, reports[i].Identity.Service}
			count[g]++
			if l.Problem != "" {
				bad[g]++
			}
			for _, u := range l.Open {
				units[set{l.Line, u.Set}] += u.Count
			}
		}
	}
	for g, n := range count {
		b.add(versionSetProcesses, float64(n), g.line, g.service)
		b.add(versionSetProblems, float64(bad[g]), g.line, g.service)
	}
	for s, n := range units {
		b.add(versionSetUnits, float64(n), s.line, s.name)
	}
}
