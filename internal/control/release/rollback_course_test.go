package release

import "testing"

func TestCourseOfARollback(t *testing.T) {
	lacks, cannot := RollbackPreview{CannotDeploy: "not given", LacksCommand: true}, RollbackPreview{CannotDeploy: "no shell"}
	aborts := func(p RollbackPreview) RollbackPreview { p.Aborts = true; return p }
	shifts := func(p RollbackPreview) RollbackPreview { p.ShiftsFirst = true; return p }
	for name, tt := range map[string]struct {
		preview          RollbackPreview
		isBegun          bool
		command, service RollbackCourse // without another runner
	}{
		"it can deploy":                 {RollbackPreview{}, false, RunsHere, RunsHere},
		"no command":                    {lacks, false, ChangesNothing, ChangesNothing},
		"no command, but an abort":      {aborts(lacks), false, OnlyAborts, WaitsAtDeployment},
		"no command, but a first shift": {shifts(lacks), false, WaitsAtDeployment, WaitsAtDeployment},
		"no command in a rollback":      {lacks, true, WaitsAtDeployment, WaitsAtDeployment},
		"no shell":                      {shifts(cannot), true, ChangesNothing, ChangesNothing},
		"no shell, but an abort":        {aborts(cannot), false, OnlyAborts, OnlyAborts},
	} {
		withRunner := HandsOver
		if tt.preview.CannotDeploy == "" {
			withRunner = RunsHere
		}
		for caller, want := range map[Caller]RollbackCourse{Command: tt.command, IdleService: tt.service, RunningService: tt.service, Viewer: withRunner} {
			for hasRunner, want := range map[bool]RollbackCourse{false: want, true: withRunner} {
				if got := chooseCourse(&tt.preview, caller, tt.isBegun, func() bool { return hasRunner }); got != want {
					t.Errorf("%s, caller %d, another runner: %t: got the course %d, want %d", name, caller, hasRunner, got, want)
				}
			}
		}
	}
}
