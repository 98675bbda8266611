package journey

import "github.com/bluegreen-go/bluegreen/internal/test/journey/script"

// The rows of this file are for a special Nacos, and so they are not among [Rows].

// DubboWithJobRow returns a release of a dubbo-go service and a timed job.
func DubboWithJobRow() Row {
	return Row{Name: "dubbo and job/released", Chain: chainOf(script.Dubbo, script.Job), Steps: releaseQuickly}
}

// ThrottledRow returns a release that restarts eight processes of a colour at once. It is for a Nacos
// that limits the rate of requests.
func ThrottledRow() Row {
	chain := []script.Service{{
		Name: "order", Adapter: script.GRPC,
		Hosts: []string{"host1", "host2", "host3", "host4", "host5", "host6", "host7", "host8"},
	}}
	return Row{Name: "throttled/released", Chain: chain, Steps: releaseQuickly}
}

func releaseQuickly(j *Journey) { j.release(New, quickPace) }
