package journey

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// javaService is the service of examples/java. The gateway calls it, and it calls stock.
const javaService = "order"

// javaChain returns the Dubbo program in front of a dubbo-go service.
func javaChain(program string, registration script.Registration) []script.Service {
	stock := script.Service{Name: "stock", Adapter: script.Dubbo, Wire: script.Protobuf, Registration: registration}
	order := stock
	order.Name, order.Program, order.IsJava = javaService, program, true
	return []script.Service{order, stock}
}

// JavaRollbackRow returns a release of the Dubbo example in examples/java, and a rollback after its completion.
func JavaRollbackRow(program string) Row {
	return Row{Name: "java/rolled back", Chain: javaChain(program, script.ByInterface), Steps: func(j *Journey) {
		j.release(New, quickPace)
		j.RollBack()
	}}
}

// JavaRows returns the other journeys of the two examples. pauseHook is the path of their script pause.sh. The holds are
// short, because a new JVM is slower than the old one for a time that depends on the machine.
func JavaRows(dubboProgram, springProgram, pauseHook string) []Row {
	byInterface := javaChain(dubboProgram, script.ByInterface)
	spring := []script.Service{{Name: javaService, Adapter: script.HTTP, Program: springProgram, IsJava: true}, {Name: "stock", Adapter: script.HTTP}}
	return []Row{
		{Name: "released twice", Chain: javaChain(dubboProgram, script.ByApplication), Steps: releaseJavaTwice},
		{Name: "bad Java code", Chain: byInterface, Steps: func(j *Journey) { rollBackBadJava(j, pauseHook) }},
		{Name: "bad code behind Java", Chain: byInterface, Steps: blameServiceBehindJava},
		{Name: "Spring Cloud", Chain: spring, Steps: func(j *Journey) { j.release(New, quickPace) }},
	}
}

// startGuard runs the guard of the channel until the end of the test, or until killGuard.
func (j *Journey) startGuard() {
	ctx, cancel := context.WithCancel(j.t.Context())
	cmd, done := j.command(ctx, "bluegreen", "registry", "guard", "--channel", channel), make(chan struct{})
	cmd.Cancel = func() error { return cmd.Process.Kill() }
	go func() {
		defer close(done)
		if j.runLogged(cmd, "guard"); ctx.Err() == nil {
			j.t.Error("the guard has ended by itself")
		}
	}()
	j.killGuard = func() { cancel(); <-done }
	j.t.Cleanup(j.killGuard)
}

// releaseJavaTwice tries the second release without a guard first, and then kills the guard in the ramp.
func releaseJavaTwice(j *Journey) {
	const next, noGuard = "v3", "no guard reports"
	j.release(New, quickPace)

	j.killGuard()
	j.await("plan misses the guard", func() error {
		out, err := j.command(j.t.Context(), "bluegreen", "plan", "release.yaml").Output()
		if err == nil && !strings.Contains(string(out), noGuard) {
			err = fmt.Errorf("it says %s", out)
		}
		return err
	})
	pace := Pace{Ramp: "{steps: [10, 50], manual: true}"}
	j.Apply(next, pace).ExpectExit(exitRefused)
	j.expectOutput("apply", noGuard)
	j.AwaitStatus("completed") // that of the first release

	j.startGuard()
	j.Do("wait", channel)
	apply := j.Apply(next, pace, "--fail-fast")
	j.await("the second release has begun", func() error {
		if state := j.readState(); state.Status == "completed" {
			return errors.New("the status is that of the first one")
		}
		return nil
	})
	j.AwaitStatus("waiting")
	j.expectPartOfRequests(next, 0.3)
	j.killGuard()
	j.Do("promote", channel)
	j.startGuard()
	j.AwaitStatus("waiting")
	j.Do("promote", channel)
	apply.ExpectExit(0)
	j.ExpectDeployed(next)
}

// expectPartOfRequests checks that a version gets some of the next requests, but at most a part of them.
func (j *Journey) expectPartOfRequests(version string, most float64) {
	j.t.Helper()
	from := time.Now()
	var all []request
	j.await("enough requests have ended", func() error {
		if all = j.clients.since(from); len(all) < 4*sampleSize {
			return fmt.Errorf("only %d", len(all))
		}
		return nil
	})
	total := len(all)
	got := len(slices.DeleteFunc(all, func(r request) bool { return r.version() != version }))
	if got == 0 || float64(got) > most*float64(total) {
		j.t.Fatalf("%s got %d of %d requests, want some, and at most %g of them", version, got, total, most)
	}
}

// rollBackBadJava also checks what the release says about the timer, and that the hook keeps the bad code from running it.
func rollBackBadJava(j *Journey, pauseHook string) {
	const warning, tick = "in the external instances of order; to stop that, run: bluegreen rollback", " has expired the unpaid orders"
	for _, color := range []string{"blue", "green"} {
		j.Start("hook", channel, "--watch", "--on-publish", fmt.Sprintf("PAUSE_FILE=paused-%s %s %[1]s", color, pauseHook))
	}
	var isTold atomic.Bool
	chat := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		isTold.CompareAndSwap(false, strings.Contains(string(body), warning))
	}))
	defer chat.Close()
	j.write(faultFile(javaService, New), string(script.Fails))
	j.Apply(New, Pace{Ramp: stayInRamp.Ramp + "\nnotify: [{url: '" + chat.URL + "'}]"}, "--fail-fast").ExpectExit(exitNeedsOperator)
	j.expectReason("aborted", "worse: order")
	j.ExpectServing(Old)
	j.Do("get", channel)
	j.expectOutput("apply", warning)
	j.expectOutput("get", warning)
	if !isTold.Load() {
		j.t.Errorf("the chat has no message with %q", warning)
	}
	j.RollBack()
	log, err := os.ReadFile(j.path(javaService + "@blue.log"))
	j.must(err)
	if oldTicks, newTicks := strings.Count(string(log), Old+tick), strings.Count(string(log), New+tick); oldTicks == 0 || newTicks > 0 {
		j.t.Errorf("the timer on blue has run %d times with the old code and %d times with the bad one, want only the old code", oldTicks, newTicks)
	}
}

func blameServiceBehindJava(j *Journey) {
	j.Break(script.Fails)
	j.Apply(New, stayInRamp, "--fail-fast").ExpectExit(exitNeedsOperator)
	j.expectReason("aborted", "worse: stock")
	j.expectReason("aborted", "possibly propagated by order")
	j.ExpectServing(Old)
}
