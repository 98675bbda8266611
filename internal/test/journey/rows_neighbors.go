package journey

import (
	"regexp"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// neighborRows returns releases of order whose new code fails nowhere itself. They have the shortest plan.
func neighborRows() []Row {
	order := script.Service{Name: "order", Adapter: script.HTTP}
	inOtherChannel := func(j *Journey) {
		j.Do("channel", "set", channel, "--services", order.Name)
		j.Do("channel", "create", "warehouse", "--services", j.chain[1].Name)
		harmNeighbor(j)
	}
	return []Row{
		{"neighbours/callee of another team", []script.Service{order, {Name: "stock", Adapter: script.GRPC}}, inOtherChannel, true},
		{"neighbours/unchanged consumer", []script.Service{order, {Name: "mail", Adapter: script.Consumer, IsUnmigrated: true}}, harmNeighbor, false},
	}
}

// harmNeighbor expects an abort that names both services and a failed request, and the old code afterwards.
func harmNeighbor(j *Journey) {
	sender, neighbor := j.chain[0].Name, j.chain[1].Name
	j.write(faultFile(sender, New), string(script.Garbles))
	j.write("release.yaml", "apiVersion: bluegreen/v1\nchannel: "+channel+"\ndeploy:\n  command: ./deploy.sh\n")
	j.Start("apply", "release.yaml", "--set", sender+"="+New, "--fail-fast").ExpectExit(exitGateFailed)
	j.AwaitHarm(1)
	for _, pattern := range []string{`worse: ` + neighbor + ` .+, a neighbour of ` + sender + `: `, `cause: +` + neighbor + ` `, `log ID`} {
		if log := j.read("apply.log"); !regexp.MustCompile(pattern).MatchString(log) {
			j.t.Errorf("the log of apply lacks %q:\n%s", pattern, log)
		}
	}
	j.ExpectDeployed(Old)
}
