package verdict

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// monitoredShop is a shop without requests, at a share of 10 %.
type monitoredShop struct {
	*shop
	monitor        Monitor
	stoppedBootIDs []string
	reportsErr     error
	bystanders     []string
	worstVerdict   *Health
}

func (m *monitoredShop) advanceTime(d time.Duration) {
	load := func(context.Context, string) (string, error) {
		return "{apiVersion: " + sdk.APIVersion + ", boots: ['" + strings.Join(m.stoppedBootIDs, "', '") + "']}", nil
	}
	for range int(d / (3 * time.Second)) {
		for range 3 {
			m.SimulateSecond(0, nil)
		}
		t := Trial{Channel: m.Channel, New: blue, Reports: m.Reports(), Now: m.Now, Unchanged: m.bystanders, Bystanders: m.bystanders}
		h := m.monitor.Judge(context.Background(), t, m.reportsErr, load)
		if m.worstVerdict == nil || m.worstVerdict.State != Worse {
			m.worstVerdict = h
		}
	}
}

func (m *monitoredShop) stopGracefully(p *fleetsim.Process) {
	m.stoppedBootIDs = append(m.stoppedBootIDs, p.Boot)
	m.Kill(p)
}

// restartProcess ends the newest process of a colour of payment, and starts another one on its host.
func (m *monitoredShop) restartProcess(color sdk.Color, end func(*fleetsim.Process)) {
	p := m.ProcessesOf("payment", color)[1]
	end(p)
	m.advanceTime(6 * time.Second)
	m.Start("payment", color).Host = p.Host
	m.Publish(func(*sdk.Channel) {})
	m.advanceTime(12 * time.Second)
}

func (m *monitoredShop) disconnectProcesses(isCutOff func(*fleetsim.Process) bool) {
	for _, p := range m.Processes {
		p.IsCutOff = isCutOff(p)
	}
}

func TestMonitorCountsCrashes(t *testing.T) {
	const fine = "no evidence.*"
	for name, tt := range map[string]struct {
		events func(m *monitoredShop)
		want   string
	}{
		"one crash": {func(m *monitoredShop) { m.restartProcess(blue, m.Kill) }, fine},
		"a crash loop": {
			func(m *monitoredShop) { m.restartProcess(blue, m.Kill); m.restartProcess(blue, m.Kill) },
			"worse: payment: number of crashes: 2 on blue, 0 on green; running processes: 2 and 2",
		},
		"two crashes half an hour apart": {func(m *monitoredShop) {
			m.restartProcess(blue, m.Kill)
			m.advanceTime(crashMemory)
			m.restartProcess(blue, m.Kill)
		}, fine},
		"both colours crash": {func(m *monitoredShop) {
			for range 4 {
				m.restartProcess(green, m.Kill)
				m.restartProcess(blue, m.Kill)
			}
		}, fine},
		"all processes crash and stay away": {func(m *monitoredShop) {
			m.Kill(m.ProcessesOf("payment", blue)[0])
			m.Kill(m.ProcessesOf("payment", blue)[0])
		}, "worse: payment: number of crashes: 2 on blue, 0 on green; running processes: 0 and 2"},
		"all processes crash while the other colour is deployed": {func(m *monitoredShop) {
			m.Publish(func(ch *sdk.Channel) { ch.Stage.Blue = sdk.Full })
			m.Kill(m.ProcessesOf("payment", blue)[0])
			m.Kill(m.ProcessesOf("payment", blue)[0])
			m.Publish(func(*sdk.Channel) {})
		}, "worse: payment: number of crashes: 2 on blue.*"},
		"the last process crashes": {func(m *monitoredShop) {
			m.stopGracefully(m.ProcessesOf("payment", blue)[0])
			m.Kill(m.ProcessesOf("payment", blue)[0])
		}, "worse: payment: number of crashes: 1 on blue.*"},
		"an autoscaler removes processes": {func(m *monitoredShop) {
			a, b := m.Start("payment", blue), m.Start("payment", blue)
			m.advanceTime(time.Minute)
			m.stopGracefully(a)
			m.stopGracefully(b)
		}, fine},
		"an operator restarts a process": {func(m *monitoredShop) { m.restartProcess(blue, m.stopGracefully) }, fine},
		"a liveness probe restarts it again and again": {func(m *monitoredShop) {
			for range 3 {
				m.restartProcess(blue, m.stopGracefully)
			}
		}, "worse: payment: number of crashes: 2 on blue.*"},
		"Nacos loses all reports, and green returns first": {func(m *monitoredShop) {
			m.disconnectProcesses(func(*fleetsim.Process) bool { return true })
			m.advanceTime(5 * time.Minute)
			m.disconnectProcesses(func(p *fleetsim.Process) bool { return p.Color == blue })
			m.advanceTime(30 * time.Second)
			m.disconnectProcesses(func(*fleetsim.Process) bool { return false })
		}, fine},
		"the reports of blue cannot be read": {func(m *monitoredShop) {
			m.disconnectProcesses(func(p *fleetsim.Process) bool { return p.Color == blue })
			m.reportsErr = errors.New("timeout")
		}, fine},
		"a hotfix kills the processes between two calls": {func(m *monitoredShop) {
			m.Publish(func(ch *sdk.Channel) { ch.Stage.Blue = sdk.Out })
			for _, p := range m.ProcessesOf("payment", blue) {
				m.Kill(p)
				m.SimulateSecond(0, nil)
				m.Start("payment", blue).Host = p.Host
			}
			m.SetBlueShare(10)
		}, fine},
		"a hotfix replaces the crashed processes": {func(m *monitoredShop) {
			m.Publish(func(ch *sdk.Channel) { ch.Stage.Blue = sdk.Out })
			m.restartProcess(blue, m.Kill)
			m.restartProcess(blue, m.Kill)
			m.SetBlueShare(10)
		}, fine},
	} {
		t.Run(name, func(t *testing.T) {
			m := &monitoredShop{shop: newShop(1)}
			m.SetBlueShare(10)
			m.advanceTime(time.Minute)
			tt.events(m)
			m.advanceTime(2 * time.Minute)
			wantVerdict(t, m.worstVerdict, tt.want)
		})
	}
}

func TestOnlyACrashLoopOfABystanderAsks(t *testing.T) {
	m := &monitoredShop{shop: newShop(1), bystanders: []string{"payment"}}
	m.SetBlueShare(10)
	m.advanceTime(time.Minute)
	for _, want := range []string{"no evidence.*", ".*note: payment: number of crashes: 2.*", ".*note: payment.*", "different: payment: number of crashes: 4.*"} {
		m.restartProcess(blue, m.Kill)
		wantVerdict(t, m.worstVerdict, want)
	}
}
