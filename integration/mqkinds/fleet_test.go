package mqkinds

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

var (
	services = []string{"order", "stock"}
	colors   = []string{"blue", "green"}
)

// place is a service and a colour. It has one process at a time.
type place struct{ service, color string }

var gateway = place{service: "gateway"}

// fleet is a gateway and one process of each service for each colour. Only the goroutine of its test may use it.
type fleet struct {
	t          *testing.T
	config     Config // what all processes have in common
	env        []string
	dir        string
	isReleased func(version string) bool
	addrs      map[place]string
	running    map[place]*process
	instances  map[string]instance

	mu     sync.Mutex
	events []Event
}

type process struct {
	*proc.Process
	name string
}

// newFleet creates the topics of a fleet. It starts no process.
func newFleet(t *testing.T, broker *rocketmq.Server, config Config, env []string, isReleased func(string) bool) *fleet {
	f := &fleet{
		t: t, config: config, env: env, dir: t.TempDir(), isReleased: isReleased,
		addrs: map[place]string{gateway: freeport.Addr(t)}, running: map[place]*process{}, instances: map[string]instance{},
	}
	f.config.NameServer = broker.NameServer().Addr()
	for _, color := range colors {
		for _, service := range services {
			f.addrs[place{service, color}] = freeport.Addr(t)
		}
		f.config.Orders = append(f.config.Orders, f.addrs[place{"order", color}])
	}
	for _, k := range kinds {
		switch k.name {
		case Namespaced:
			mustSucceed(t, broker.CreateTopic(t.Context(), Namespace+"%"+config.Prefix+k.topic, 4))
		case k.topic:
			mustSucceed(t, broker.CreateTopic(t.Context(), config.Prefix+k.topic, 4))
		}
	}
	for _, topic := range DeadLetterTopics(config.Prefix + Retry) {
		mustSucceed(t, broker.CreateTopic(t.Context(), topic, 1))
	}
	return f
}

// start starts a process in the home directory of its place. It does not wait for the process.
func (f *fleet) start(at place, version string) {
	t, config := f.t, f.config
	config.Name = fmt.Sprintf("%s%s-%s-%s-%d", config.Prefix, at.service, at.color, version, len(f.instances))
	config.Service, config.Version, config.Addr = at.service, version, f.addrs[at]
	i := instance{name: config.Name, service: at.service, version: version, color: at.color, isReleased: f.isReleased(version)}
	path, err := serviceCommand.Path()
	if i.isReleased {
		path, err = serviceCommand.ReleasedPath()
	}
	mustSucceed(t, err)
	settings, err := json.Marshal(config)
	mustSucceed(t, err)
	home := filepath.Join(f.dir, at.service+at.color)
	mustSucceed(t, os.MkdirAll(home, 0o700))
	events, stdout := io.Pipe()
	p, err := proc.Start(proc.Config{Path: path, Dir: home, Stdout: stdout, Env: append([]string{
		ConfigEnv + "=" + string(settings), "HOME=" + home, "TMPDIR=" + home, "XDG_CACHE_HOME=" + home,
		"BLUE_GREEN_COLOR=" + at.color, "BLUE_GREEN_VERSION=" + version,
	}, f.env...)})
	mustSucceed(t, err)
	var reading sync.WaitGroup
	reading.Go(func() { f.readEvents(events) })
	t.Cleanup(func() {
		p.Kill()
		stdout.Close()
		reading.Wait()
		if t.Failed() && !config.IsPlain {
			t.Logf("last log lines of %s:\n%s", config.Name, p.Tail(8))
		}
	})
	f.instances[i.name], f.running[at] = i, &process{p, i.name}
}

func (f *fleet) readEvents(r io.Reader) {
	for lines := bufio.NewScanner(r); lines.Scan(); {
		var e Event
		if json.Unmarshal(lines.Bytes(), &e) == nil { // libraries may print other lines
			f.mu.Lock()
			f.events = append(f.events, e)
			f.mu.Unlock()
		}
	}
}

// snapshot returns the events so far. Later events do not change the result.
func (f *fleet) snapshot() []Event {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clip(f.events)
}

func (f *fleet) history(counted period) history {
	return history{events: f.snapshot(), instances: maps.Clone(f.instances), counted: counted}
}

// awaitEvent blocks until the process at a place has emitted an event, and returns the first such event.
func (f *fleet) awaitEvent(at place, action Action, name string) (found Event) {
	p := f.running[at]
	eventually.True(f.t, fmt.Sprintf("%s has %s %s", p.name, action, name), func() bool {
		if err := p.Err(); err != nil {
			f.t.Fatalf("%s has ended: %v\n%s", p.name, err, p.Tail(20))
		}
		events := f.snapshot()
		i := slices.IndexFunc(events, func(e Event) bool { return e.Process == p.name && e.Action == action && e.Name == name })
		if i >= 0 {
			found = events[i]
		}
		return i >= 0
	})
	return found
}

// awaitStarted blocks until all processes have started.
func (f *fleet) awaitStarted() {
	for at, p := range f.running {
		if i := f.instances[p.name]; i.started.IsZero() {
			i.started = f.awaitEvent(at, Started, "").Time
			f.instances[p.name] = i
		}
	}
}

// stop stops the processes at some places at the same time, and waits for their end.
func (f *fleet) stop(places ...place) {
	var stopping sync.WaitGroup
	for _, at := range places {
		p := f.running[at]
		if p == nil {
			continue
		}
		i := f.instances[p.name]
		i.stopped = time.Now()
		f.instances[p.name] = i
		delete(f.running, at)
		stopping.Go(func() {
			if p.Stop(eventually.Limit); p.Err() != nil && !f.config.IsPlain {
				f.t.Errorf("%s has ended with an error: %v", p.name, p.Err())
			}
		})
	}
	stopping.Wait()
}

// deploy replaces the processes of a colour.
func (f *fleet) deploy(color, version string) {
	f.stop(place{"order", color}, place{"stock", color})
	for _, service := range services {
		f.start(place{service, color}, version)
	}
	f.awaitStarted()
}
