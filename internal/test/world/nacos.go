package world

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/namingmodel"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	nacosHost = "nacos.invalid"

	failedRequestTime = 300 * ms         // of a client without a connection
	maxReconnectDelay = 5 * time.Second  // after an outage
	cutDetectionTime  = 20 * time.Second // until the server drops a silent connection
)

var errNotConnected = errors.New("client not connected, current status:STARTING")

// key names a document.
type key struct{ group, name string }

// nacosServer is a model of one Nacos with one namespace. Documents survive an outage; instances do not.
type nacosServer struct {
	world     *world
	registry  namingmodel.Registry
	admission admission

	outages, slowdowns, writeFaults atomic.Int64 // events in progress

	mu            sync.Mutex       // also guards the clients
	links         map[string]*link // by context path
	stored        map[key]string   // the database
	writtenBytes  int              // of all versions of documents, which Nacos keeps in its history table
	cached        map[key]string   // what reads return
	configClients []*configClient
}

func (s *nacosServer) init(w *world) {
	s.world, s.links, s.stored, s.cached = w, map[string]*link{}, map[key]string{}, map[key]string{}
	s.registry.Lag = registryLag
	s.admission.throttles = map[string]int{}
}

// after calls f under the lock, after a delay.
func (s *nacosServer) after(d time.Duration, f func()) {
	time.AfterFunc(d, func() { withLock(&s.mu, f) })
}

func (s *nacosServer) latency() time.Duration {
	if s.slowdowns.Load() > 0 {
		return s.world.random.between(50*ms, 1500*ms)
	}
	return s.world.random.between(ms, 10*ms)
}

// pushDelay returns the time that a push takes. A lost one is repeated after repeatDelay.
func (s *nacosServer) pushDelay(repeatDelay time.Duration) time.Duration {
	if s.world.random.happens(s.world.Loss) {
		return repeatDelay
	}
	return s.latency()
}

// goDown stops the server, and starts it again after d.
func (s *nacosServer) goDown(d time.Duration) {
	withLock(&s.mu, func() {
		s.outages.Add(1)
		s.registry.Clear()
		for _, l := range s.links {
			l.isUp.Store(false)
		}
	})
	pause.For(s.world.ctx, d)
	s.world.logf("the outage of Nacos ends")
	withLock(&s.mu, func() {
		s.outages.Add(-1)
		for _, path := range sortedKeys(s.links) {
			s.links[path].reconnectSoon()
		}
	})
}

// link is the way from one process or command to Nacos. All its clients use it.
type link struct {
	server *nacosServer
	ip     string
	path   string // the context path in its address, by which the model recognises the clients

	namingConns []*namingmodel.Conn

	isUp, isDead atomic.Bool
	isReturning  atomic.Bool // from the end of an outage or a cut until its registrations and lists have arrived
	cuts         atomic.Int64
	lags         atomic.Int64 // events during which each first push of instances is lost
}

func (s *nacosServer) newLink(ip string) *link {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := &link{server: s, ip: ip, path: fmt.Sprint("/", len(s.links))}
	l.isUp.Store(s.outages.Load() == 0)
	s.links[l.path] = l
	return l
}

func (l *link) address() string { return "http://" + nacosHost + ":8848" + l.path }

// request runs f under the lock of the server. The request or its response may be lost.
func (l *link) request(f func() error) error {
	if !l.isUp.Load() {
		time.Sleep(failedRequestTime)
		return errNotConnected
	}
	err := errNotConnected
	time.Sleep(l.server.latency() / 2)
	withLock(&l.server.mu, func() {
		if l.isUp.Load() {
			err = f()
		}
	})
	if time.Sleep(l.server.latency() / 2); !l.isUp.Load() {
		return errNotConnected
	}
	return err
}

// cut loses all packets for d.
func (l *link) cut(d time.Duration) {
	withLock(&l.server.mu, func() { l.cuts.Add(1); l.isUp.Store(false) })
	l.server.after(cutDetectionTime, func() {
		if !l.isUp.Load() {
			l.dropInstances()
		}
	})
	pause.For(l.server.world.ctx, d)
	l.cuts.Add(-1)
	l.reconnectSoon()
}

// kill closes the connections, as the end of a process does.
func (l *link) kill() {
	withLock(&l.server.mu, func() {
		l.isDead.Store(true)
		l.isUp.Store(false)
		l.dropInstances()
	})
}

func (l *link) reconnectSoon() {
	s := l.server
	l.isReturning.Store(true)
	s.after(s.world.random.between(100*ms, maxReconnectDelay), func() {
		if l.isDead.Load() || l.cuts.Load()+s.outages.Load() > 0 || l.isUp.Swap(true) {
			return
		}
		s.after(convergenceTime, func() { l.isReturning.Store(!l.isUp.Load()) })
		for _, c := range s.configClients {
			if c.link == l {
				c.pushAll()
			}
		}
		for _, c := range l.namingConns {
			c.Redo()
		}
	})
}

// dropInstances needs the lock of the server.
func (l *link) dropInstances() {
	for _, c := range l.namingConns {
		c.Drop()
	}
}

func without[T comparable](all []T, one T) []T {
	return slices.DeleteFunc(all, func(other T) bool { return other == one })
}
