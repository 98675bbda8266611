package journey

import "github.com/bluegreen-go/bluegreen/internal/test/journey/script"

// The rows of this file are for a special Nacos, and so they are not among [Rows].

// DubboWithJobRow returns a release of a dubbo-go service and a timed job.
func DubboWithJobRow() Row {
	return Row{Name: "dubbo and job/released", Chain: chainOf(script.Dubbo, script.Job), Steps: releaseQuickly}
}

func releaseQuickly(j *Journey) { j.release(New, quickPace) }
