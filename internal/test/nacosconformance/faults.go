package nacosconformance

import (
	"slices"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

func (s *suite) requireConnectionCuts(t *testing.T) {
	t.Helper()
	if s.Cut == nil {
		t.Skip("the target cannot cut connections")
	}
}

func (s *suite) testRegistersAgainAfterDisconnect(t *testing.T) {
	s.requireConnectionCuts(t)
	svc, owner := s.uniqueService("redo"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1, meta: map[string]string{"v": "1"}}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	in.weight, in.meta = 6, map[string]string{"v": "2"}
	updateInstance(t, owner, svc, in)
	w.awaitInstances(t, "updated", in.record())
	s.Cut(t, func() { s.awaitAdminList(t, svc) })
	s.awaitAdminList(t, svc, in.record())
	w.awaitInstances(t, "the latest version of the instance is registered again", in.record())
	in.weight = 7
	updateInstance(t, owner, svc, in)
	w.awaitInstances(t, "provider and subscriber work again", in.record())
}

// testStaysDisabledAfterDisconnect tests that a disabled instance is registered as disabled after a reconnect and is
// never visible in between.
func (s *suite) testStaysDisabledAfterDisconnect(t *testing.T) {
	s.requireConnectionCuts(t)
	svc, owner, other := s.uniqueService("redo-disabled"), s.namingClient(t, ""), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	mate := instance{ip: "10.0.0.2", port: 20000, weight: 1}
	register(t, owner, svc, in)
	register(t, other, svc, mate)
	w.awaitInstances(t, "both", in.record(), mate.record())
	in.isDisabled, in.weight = true, 4
	updateInstance(t, owner, svc, in)
	w.awaitInstances(t, "disabled", mate.record())
	before := len(w.receivedLists())
	s.Cut(t, func() { s.awaitAdminList(t, svc) })
	s.awaitAdminList(t, svc, in.record(), mate.record())
	mate.weight = 2
	updateInstance(t, other, svc, mate)
	w.awaitInstances(t, "the other instance is registered again", mate.record())
	for _, list := range w.receivedLists()[before:] {
		if slices.ContainsFunc(list, func(i model.Instance) bool { return i.Ip == in.ip }) {
			t.Errorf("the disabled instance was pushed after the disconnect: %+v", list)
		}
	}
}

// testUpdateWhileDisconnected tests that the values of an update that failed without a connection are registered
// after the reconnect.
func (s *suite) testUpdateWhileDisconnected(t *testing.T) {
	s.requireConnectionCuts(t)
	svc, owner := s.uniqueService("cut-update"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	in.weight = 9
	s.Cut(t, func() {
		s.awaitAdminList(t, svc)
		if ok, err := owner.INamingClient.UpdateInstance(vo.UpdateInstanceParam(in.registerParam(svc))); ok || err == nil {
			t.Errorf("update without a connection: got %v, %v, want an error", ok, err)
		}
	})
	w.awaitInstances(t, "the instance has the value of the failed update", in.record())
}

func (s *suite) testListenAfterDisconnect(t *testing.T) {
	s.requireConnectionCuts(t)
	writer, reader, id := s.configClient(t, ""), s.configClient(t, ""), s.uniqueName("cut-listen")
	var h receivedConfigs
	h.listen(t, reader, configGroup, id)
	publishConfig(t, writer, configGroup, id, "before")
	h.awaitContent(t, writer, id, "before")
	s.Cut(t, func() {})
	awaitNoProblem(t, "publish after the disconnect", func() string {
		if ok, err := writer.PublishConfig(vo.ConfigParam{DataId: id, Group: configGroup, Content: "after"}); !ok || err != nil {
			return "refused"
		}
		return ""
	})
	h.awaitContent(t, writer, id, "after")
}

func (s *suite) testServerRestart(t *testing.T) {
	if s.Restart == nil {
		t.Skip("the target cannot be restarted")
	}
	svc, owner := s.uniqueService("restart"), s.namingClient(t, "")
	c, id := s.configClient(t, ""), s.uniqueName("restart")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	var h receivedConfigs
	h.listen(t, c, configGroup, id)
	publishConfig(t, c, configGroup, id, "kept")
	h.awaitContent(t, c, id, "kept")
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	s.editInConsole(t, svc, Edit{IP: in.ip, Port: in.port, Weight: 13, Enabled: true})
	in.weight = 13
	w.awaitInstances(t, "edited", in.record())
	s.Restart(t)
	s.awaitAdminList(t, svc, in.record())
	w.awaitInstances(t, "the instance is registered again and keeps the console edit", in.record())
	waitConfig(t, c, configGroup, id, "kept")
	awaitNoProblem(t, "publish", func() string {
		if ok, err := c.PublishConfig(vo.ConfigParam{DataId: id, Group: configGroup, Content: "new"}); !ok || err != nil {
			return "refused"
		}
		return ""
	})
	h.awaitContent(t, c, id, "new")
	svc2 := s.uniqueService("restart-later")
	w2 := s.subscribe(t, s.namingClient(t, ""), svc2)
	register(t, owner, svc2, in)
	w2.awaitInstances(t, "the new connection works", in.record())
}
