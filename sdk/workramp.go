package sdk

import "slices"

// WorkRamp lists the work without a request that follows the share during a release. Control lists
// only work whose processes all support this.
type WorkRamp struct {
	// Color is the colour with the new code.
	Color Color `yaml:"color" json:"color"`
	// Groups lists the base consumer groups whose queues are divided, each as service/group.
	Groups []string `yaml:"groups,flow,omitempty" json:"groups,omitempty"`
	// Jobs lists the jobs whose shards are divided, each as service/job.
	Jobs []string `yaml:"jobs,flow,omitempty" json:"jobs,omitempty"`
}

func (w *WorkRamp) clone() *WorkRamp {
	if w == nil {
		return nil
	}
	return &WorkRamp{w.Color, slices.Clone(w.Groups), slices.Clone(w.Jobs)}
}

// RampOf returns the colour with the new code and its part of a base group ([KindMQ]) or a job
// ([KindJob]), from 0 to 1. The colour is [Neutral] if that work does not follow the share. c may be nil.
func (c *Channel) RampOf(kind, service, name string) (newCode Color, part float64) {
	if c == nil || c.WorkRamp == nil || c.WorkRamp.Color == Neutral || !c.IsActive() {
		return Neutral, 0
	}
	names := c.WorkRamp.Groups
	if kind == KindJob {
		names = c.WorkRamp.Jobs
	}
	if !slices.Contains(names, service+"/"+name) {
		return Neutral, 0
	}
	return c.WorkRamp.Color, float64(c.Share.Of(c.WorkRamp.Color)) / float64(max(1, c.Share.Blue+c.Share.Green))
}
