package journey

import "github.com/bluegreen-go/bluegreen/internal/test/journey/script"

// entryRows returns the rows whose entry belongs to the channel, behind nginx.
func entryRows() []Row {
	alone, withService := chainOf(script.Front), chainOf(script.Front, script.GRPC)
	onTwoHosts := chainOf(script.Front)
	onTwoHosts[0].Hosts = []string{"host1", "host2"} // nginx never removes the only server of an upstream
	onTwoHosts[0].ProxyTimeout = "3s"
	return []Row{
		{Name: "entry/released", Chain: withService, Steps: ReleaseEqualCode},
		{Name: "entry/everyday traffic", Chain: alone, Steps: releaseUnderEverydayTraffic},
		{Name: "entry/given up", Chain: alone, Steps: giveUpFailingCode(stayInRamp), IsShort: true},
		{Name: "entry/rolled back", Chain: alone, Steps: rollBackAfterRelease(script.Fails)},
		{Name: "entry/hangs", Chain: alone, Steps: abortHangingEntry},
		{Name: "entry/nginx times out", Chain: onTwoHosts, Steps: abortHangingEntry},
	}
}

func abortHangingEntry(j *Journey) {
	j.Break(script.Hangs)
	apply := j.Apply(New, stayInRamp)
	j.t.Log(j.AwaitStatus("aborted"))
	j.ExpectServing(Old)
	j.Do("give-up", channel)
	apply.ExpectExit(exitTakenBack)
	j.ExpectDeployed(Old)
}
