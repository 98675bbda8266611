package world

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/registry"
)

const (
	externalStartTime = 5 * time.Second  // until a JVM registers
	externalStopTime  = 10 * time.Second // that it serves after its deregistration, as Dubbo does
)

// lackedOwnColor is the note for a request that an external caller has sent to the other colour.
const lackedOwnColor = "excused: an external caller saw no instance of its colour"

// canHaveGuard reports whether the story needs nothing of the SDK in its services but calls over HTTP.
func (s *Story) canHaveGuard() bool {
	return len(s.Work) == 0 && s.Differs == "" && s.Protocol == protocolHTTP && s.Entry == entryOutside
}

func (s *Story) validateGuarded() error {
	switch {
	case s.Guarded == "":
		return nil
	case !s.canHaveGuard():
		return errors.New("story: guarded cannot be combined with work, differs, protocol and entry")
	}
	return checkOneOf("guarded service", s.Guarded, allServices[:min(max(s.Services, 0), len(allServices))])
}

// drawGuarded takes the SDK from one service in some stories, and kills the guard in half of these.
func (s *Story) drawGuarded(r *rand.Rand) {
	if !s.canHaveGuard() || r.IntN(3) > 0 {
		return
	}
	s.Guarded = oneOf(r, s.services()...)
	if r.IntN(2) == 0 {
		s.Events = append(s.Events, Event{Kind: "kill-guard", For: oneOf[time.Duration](r, 2, 10, 40) * time.Second, At: drawMoment(r)})
	}
}

func (p *process) isExternal() bool { return p.host.service == p.world.Guarded }

// mainWithoutSDK is the program of the guarded service. It behaves like the Java services of the manual.
func (p *process) mainWithoutSDK() error {
	h := p.host
	p.callers = map[string]caller{}
	for _, service := range p.callees() {
		p.callers[service] = p.connectWithoutSDK(service)
	}
	if !pause.For(p.terminated, externalStartTime) {
		return nil
	}
	l, err := p.listen()
	if err != nil {
		return err
	}
	server := p.newHTTPServer()
	p.isListening.Store(true)
	p.world.tasks.Go(func() { _ = server.Serve(l) }) // it ends with the process
	conn := p.world.nacos.newNamingProxy(p.link.path, nil)
	self := model.Instance{Ip: h.ip, Port: 80, Weight: 1, Enable: true, Healthy: true, Ephemeral: true, ClusterName: "DEFAULT", Metadata: map[string]string{
		registry.KeyService: h.service, registry.KeyColor: h.color.String(), registry.KeyVersion: p.version, "timestamp": fmt.Sprint(h.now().UnixMilli()),
	}}
	retry(p.terminated, func() error { _, err := conn.RegisterInstance(h.service, "", self); return err })
	<-p.terminated.Done()
	_, _ = conn.DeregisterInstance(h.service, "", self) // the end of the connection has the same effect
	pause.For(p.ctx, externalStopTime)
	limited, cancel := context.WithTimeout(p.ctx, callTimeout)
	defer cancel()
	return server.Shutdown(limited)
}

// retry repeats a request to Nacos until it succeeds, as the Java client does.
func retry(ctx context.Context, request func() error) {
	for request() != nil {
		if !pause.For(ctx, time.Second) {
			return
		}
	}
}

// connectWithoutSDK returns a caller that prefers the instances of its own colour. It passes no decision on, and
// tries the next instance if one refuses the connection.
func (p *process) connectWithoutSDK(service string) caller {
	var known atomic.Pointer[[]model.Instance]
	known.Store(new([]model.Instance))
	store := func(list *model.Service) {
		if len(list.Hosts) > 0 { // the client of Nacos ignores an empty list
			known.Store(&list.Hosts)
		}
	}
	conn := p.world.nacos.newNamingProxy(p.link.path, store)
	retry(p.terminated, func() error {
		list, err := conn.Subscribe(service, "", "")
		store(&list)
		return err
	})
	transport := newTransport(p.dial)
	return func(ctx context.Context, c *call) (bool, error) {
		for _, in := range p.preferOwnColor(*known.Load(), c.request) {
			if to := p.world.fleet.listenerAt(in.Ip); to != nil {
				c.receiver.Store(to)
				return httpCaller(transport, to.host.address())(ctx, c)
			}
		}
		return false, errRefused
	}
}

// preferOwnColor returns the instances of the process's colour in random order, or all if there are none.
func (p *process) preferOwnColor(all []model.Instance, r *request) []model.Instance {
	own := slices.DeleteFunc(slices.Clone(all), func(in model.Instance) bool { return in.Metadata[registry.KeyColor] != p.host.color.String() })
	if len(own) == 0 {
		r.hasLackedOwnColor.Store(true)
		own = all
	}
	first := int(p.world.random.fraction() * float64(len(own)))
	return slices.Concat(own[first:], own[:first])
}

// superviseGuard keeps the real command registry guard running.
func (w *world) superviseGuard() {
	for pause.For(w.ctx, time.Second) {
		if w.guardBlockers.Load() == 0 {
			<-w.startCommand("registry", "guard", "--channel", channelName).ctx.Done()
		}
	}
}

func (w *world) killGuard(e Event) {
	for _, c := range w.running("registry") {
		c.link.kill()
		c.exit()
	}
	w.raiseFor(&w.guardBlockers, e.For)
}

// adminAnswer answers the requests of a guard to the admin API of Nacos 3. It returns nil for other requests.
func (s *nacosServer) adminAnswer(path string, in *http.Request) map[string]any {
	name := in.FormValue("serviceName")
	switch path {
	case "v3/admin/ns/service":
		return map[string]any{"data": map[string]any{"clusterMap": map[string]any{"DEFAULT": nil}}}
	case "v3/admin/ns/instance/list":
		return map[string]any{"data": s.registry.ListAll(name)}
	case "v3/admin/ns/instance":
		values := model.Instance{Ip: in.FormValue("ip"), Enable: in.FormValue("enabled") == "true"}
		_, err := fmt.Sscan(in.FormValue("weight"), &values.Weight)
		s.world.judge.checkSetup(errors.Join(err, json.Unmarshal([]byte(in.FormValue("metadata")), &values.Metadata)))
		s.registry.Edit(name, values)
		return map[string]any{"data": "ok"}
	}
	return nil
}
