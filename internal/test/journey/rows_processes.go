package journey

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// processRows returns the journeys in which processes come and go at bad moments.
func processRows() []Row {
	return []Row{
		{"processes/scaled in during a deployment", httpChain, scaleInDuringDeployment, true},
		{"processes/stopped between commands", httpChain, stopBetweenCommands, true},
		{"processes/rolled back with queued restarts", httpChain, rollBackIntoDeployment, true},
		{"processes/restarted without Nacos", chainOf(script.HTTP, script.GRPC, script.Dubbo), restartWithoutNacos, true},
		{"processes/dubbo applications restarted without Nacos", dubboChain, restartWithoutNacos, false},
		{"processes/restarted before the deployment", httpChain, restartBeforeDeployment, false},
		{"processes/crashed twice", httpChain, crashTwice, false},
		{"processes/rolled back just after an outage", httpChain, rollBackAfterOutage, false},
		{"processes/zone fault with dubbo", chainOf(script.Dubbo), failZoneOfOldCode, true},
		{"processes/zone fault with grpc", chainOf(script.GRPC), failZoneOfOldCode, false},
		{"processes/zone fault with http", chainOf(script.HTTP), failZoneOfOldCode, false},
	}
}

// scaleOut starts another process of the last service. The result stops it for good, with SIGTERM.
func (j *Journey) scaleOut(color string) (scaleIn func()) {
	u := j.supervisor.add(j.supervisor.units[0].role, color, "")
	j.supervisor.units = slices.DeleteFunc(j.supervisor.units, func(other *unit) bool { return other == u })
	j.Do("wait", channel, "--replicas", u.role.Name+"/"+color+"=2")
	return u.stop
}

func stopBetweenCommands(j *Journey) {
	scaleIn := j.scaleOut("green")
	j.Do("activate", channel, "--stable", "green")
	scaleIn()
	j.Do("share", channel, "blue=1", "green=3")
}

func scaleInDuringDeployment(j *Journey) {
	scaleIn, scaleInGreen := j.scaleOut("blue"), j.scaleOut("green") // the gate headroom needs equal halves
	apply := j.Apply(New, quickPace, "--fail-fast")
	j.awaitFirstRestart()
	scaleIn()
	scaleInGreen()
	apply.ExpectExit(0)
	j.ExpectDeployed(New)
}

func (j *Journey) awaitFirstRestart() {
	j.await("blue is deployed", func() error {
		if j.supervisor.firstRestart.Load() == 0 {
			return errors.New("no process was restarted")
		}
		return nil
	})
}

// queueingScript returns at once, as kubectl does. Its restarts follow one by one, in the order of the calls.
// They keep writing to the output of the script.
const queueingScript = `#!/bin/sh
export version=$1
[ "$BLUE_GREEN_RESTORE" = true ] && version=v1
setsid flock queue sh -c 'touch "queued-$BLUE_GREEN_COLOR"
for service in $BLUE_GREEN_SERVICES; do
	sleep 5
	echo "restarting $service"
	echo "BLUE_GREEN_VERSION=$version" >"$service@$BLUE_GREEN_COLOR"
	systemctl restart "$service@$BLUE_GREEN_COLOR"
done' &
`

// skipWithout skips the row if it runs outside Linux, and a program of Linux is missing.
func (j *Journey) skipWithout(programs ...string) {
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil && runtime.GOOS != "linux" {
			j.t.Skipf("the row needs a program of Linux: %v", err)
		}
	}
}

// replaceScript replaces the deployment script of the manual.
func (j *Journey) replaceScript(text string) {
	j.write("deploy.sh", text)
	j.must(os.Chmod(j.path("deploy.sh"), 0o700)) //nolint:gosec // it must be executable
}

func rollBackIntoDeployment(j *Journey) {
	j.skipWithout("setsid", "flock")
	j.replaceScript(queueingScript)
	apply := j.Apply(New, quickPace)
	j.await("the restarts of green are queued", func() error {
		_, err := os.Stat(j.path("queued-green"))
		return err
	})
	j.RollBack()
	apply.ExpectExit(exitTakenBack)
}

// restartBeforeDeployment restarts blue with the old code, as a supervisor may, while its deployment is queued.
func restartBeforeDeployment(j *Journey) {
	const restart = `for service in $BLUE_GREEN_SERVICES; do systemctl restart "$service@$BLUE_GREEN_COLOR"; done` + "\n"
	j.skipWithout("setsid", "flock")
	j.replaceScript(strings.NewReplacer("setsid", restart+"setsid", "sleep 5", "sleep 15").Replace(queueingScript))
	j.Apply(New, quickPace, "--fail-fast").ExpectExit(0)
	j.ExpectDeployed(New)
}

// crashTwice kills the gateway, and then its successor.
func crashTwice(j *Journey) {
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], manual: true}"}, "--fail-fast")
	j.AwaitStatus("waiting")
	j.deadFrom = time.Now()
	for range 2 {
		j.supervisor.units[len(j.supervisor.units)-1].crashAndRestart()
		from := time.Now()
		j.await("the gateway serves long enough for the runner to see it", func() error {
			const want = 200
			if n := len(slices.DeleteFunc(j.clients.since(from), func(r request) bool { return r.err != nil })); n < want {
				return fmt.Errorf("%d requests have succeeded since its restart, want %d; see the gateway's log", n, want)
			}
			return nil
		})
	}
	j.deadUntil = time.Now()
	j.Do("promote", channel)
	apply.ExpectExit(0)
	j.ExpectDeployed(New)
}

// rollBackAfterOutage rolls back while the processes reconnect. No runner has seen the outage.
func rollBackAfterOutage(j *Journey) {
	if j.servers == nil {
		j.t.Skip("the row needs a Nacos of its own")
	}
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], manual: true}"})
	j.AwaitStatus("waiting")
	apply.Interrupt()
	j.freezeServers(40 * time.Second) // the processes give their connections up
	j.RollBack()
	for _, change := range j.readStatus().Log {
		if change.Step == "withdraw green" {
			j.t.Fatal("the rollback has withdrawn green, which had the old code")
		}
	}
}

// restartWithoutNacos restarts the callers of green, and the gateway, while the colours run different code.
func restartWithoutNacos(j *Journey) {
	if j.servers == nil {
		j.t.Skip("the row needs a Nacos of its own")
	}
	apply := j.Apply(New, Pace{Ramp: "{steps: [25], manual: true}"})
	j.AwaitStatus("waiting")
	apply.Interrupt()
	j.must(j.servers.Kill())
	j.deadFrom = time.Now() // without Nacos, callers cannot avoid a process that restarts
	for _, u := range j.supervisor.units[2:] {
		if u.color != "blue" {
			u.crashAndRestart()
		}
	}
	for _, version := range []string{Old, New} { // the gateway uses both when it has its last good rules
		from := time.Now()
		j.await("all requests succeed, and some on "+version, func() error {
			all := j.clients.since(from)
			last := all[max(0, len(all)-sampleSize):]
			if len(last) < sampleSize || !slices.ContainsFunc(last, func(r request) bool { return r.version() == version }) {
				return errors.New("too few have")
			}
			return (&evidence{requests: last}).violations()
		})
		if version == Old {
			j.deadUntil = time.Now()
		}
	}
}
