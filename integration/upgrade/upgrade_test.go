// Package upgrade_test releases dubbo-go services from the SDK and the libraries of the last release to today's.
// It also lets the commands of both versions share a release.
package upgrade_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/program"
	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

const (
	service program.Command = "internal/test/journey/service"
	command program.Command = "cmd/bluegreen"
)

func TestMain(m *testing.M) {
	build := func(ctx context.Context) error {
		return errors.Join(service.BuildReleased(ctx, "internal/test/journey/script"), command.BuildReleased(ctx))
	}
	os.Exit(loopback.Shared(m, nacos.Prepare, javacaller.Prepare, build))
}

// In each row, the old and the new programs are the two colours of one release, and of its rollback. The gateway is new.
// By interface, a Java consumer without the SDK and without retries calls the first service too.
func TestUpgradeAndRollback(t *testing.T) {
	if program.Released == "" {
		t.Skip("run `make integration`, which names the last release")
	}
	old, err := service.ReleasedPath()
	if err != nil {
		t.Fatal(err)
	}
	server := nacos.Shared(t)
	chain := func(first, second string, registration script.Registration, wire script.Wire) []script.Service {
		return []script.Service{
			{Name: first, Adapter: script.Dubbo, Registration: registration, OldProgram: old, ServesJava: registration == script.ByInterface},
			{Name: second, Adapter: script.Dubbo, Registration: registration, OldProgram: old, Wire: wire},
		}
	}
	journey.Run(t, journey.Servers{Nacos: server.Addr(), IsRegistryPublic: true}, []journey.Row{
		{Name: "by application", Chain: chain("kiosk", "shelf", script.ByApplication, script.DubboProtocol), Steps: func(j *journey.Journey) { releaseAndRollBack(j) }},
		{Name: "by interface", Chain: chain("till", "store", script.ByInterface, script.Protobuf), Steps: func(j *journey.Journey) {
			java := startJavaLoad(j.T(), server)
			expectWholeVersions(j.T(), java, releaseAndRollBack(j))
		}},
	})
}

func releaseAndRollBack(j *journey.Journey) (rollbackBegan time.Time) {
	j.Apply(journey.New, journey.Pace{Ramp: "{steps: [10, 50], hold: 20s}"}, "--fail-fast").ExpectExit(0)
	j.ExpectDeployed(journey.New)
	rollbackBegan = time.Now()
	j.RollBack()
	return rollbackBegan
}

func startJavaLoad(t *testing.T, server *nacos.Server) *javacaller.Caller {
	t.Helper()
	java := javacaller.Start(t, javacaller.Config{Registry: server.Addr(), Interface: script.JavaInterface, Methods: []string{script.JavaMethod}})
	eventually.True(t, "the Java caller reaches both colours", func() bool {
		tally, err := java.Call(20, 0)
		return err == nil && tally.Failed() == 0 && len(tally.Replies) == 2
	})
	if err := java.Load(1, 20*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	return java
}

// expectWholeVersions ends the load, and checks that it has met both versions in both colours, and no mixture.
//
// The guarantees have one exception. A rollback withdraws the new code at once. Java learns of that after the providers,
// and its calls until then continue on the old code.
func expectWholeVersions(t *testing.T, java *javacaller.Caller, rollbackBegan time.Time) {
	t.Helper()
	load, err := java.StopLoad()
	if t.Log(load); err != nil || load.Failed() > 0 {
		t.Errorf("got %d failed Java calls and the error %v, want none", load.Failed(), err)
	}
	whole := 0
	for reply, count := range load.Replies {
		switch {
		case !strings.Contains(reply, journey.Old) || !strings.Contains(reply, journey.New):
			whole++
		case !strings.HasSuffix(reply, journey.Old) || count.First.Before(rollbackBegan):
			t.Errorf("got the reply %q from %v on, want one version in each", reply, count.First)
		}
	}
	if whole != 4 {
		t.Errorf("got %d replies with one version, want both versions in both colours", whole)
	}
}
