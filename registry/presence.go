package registry

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file is the provider's side of retention.go: it tells callers whether the process has only lost Nacos.

// envPresencePort is the environment variable with the port on which a process answers, or "off".
const envPresencePort = "BLUE_GREEN_PRESENCE_PORT"

// presenceHost has the server and the watcher that all naming clients of a process share.
type presenceHost struct {
	client  *sdk.Client
	watcher *presence.Watcher
	probes  presenceProbes

	hookOnce, listenOnce sync.Once
	server               *presence.Server // nil: the process does not answer
	ip                   string           // on which the server listens; "": all
}

func presenceHostOf(client *sdk.Client) *presenceHost {
	h := client.Process().Presence.Get(func() *presenceHost { return &presenceHost{client: client, watcher: presence.NewWatcher()} })
	h.hookOnce.Do(func() { client.OnShutdown(sdk.StopClients, "presence", h.close) })
	return h
}

// serverFor returns the server for instances with an IP address, or nil. The first call opens the port.
func (h *presenceHost) serverFor(ip string) *presence.Server {
	h.listenOnce.Do(func() {
		if err := h.listen(ip); err != nil {
			h.client.Logger().Warn("bluegreen: callers will drop this process if it loses Nacos, because it has no presence port; set "+
				envPresencePort+" to a free port that callers reach, or to off", "error", err)
		}
	})
	if h.ip != "" && h.ip != ip {
		return nil
	}
	return h.server
}

// listen opens a free port at the registered address. A port from the environment is open on all addresses, because
// the registered one may belong to a NAT.
func (h *presenceHost) listen(ip string) error {
	port := value.Getenv(envPresencePort)
	switch number, err := strconv.ParseUint(port, 10, 16); {
	case port == "off":
		return nil
	case port == "":
		if _, err := netip.ParseAddr(ip); err != nil {
			return fmt.Errorf("the registered address %q is no IP address", ip)
		}
		h.ip, port = ip, "0"
	case err != nil || number == 0:
		return fmt.Errorf("%s=%q: want a port from 1 to 65535, or off", envPresencePort, port)
	}
	l, err := network.ListenAs(h.client.Identity().Boot, net.JoinHostPort(h.ip, port))
	if err == nil {
		h.server = presence.Serve(l)
	}
	return err
}

func (h *presenceHost) close(context.Context) error {
	h.watcher.Close()
	if h.listenOnce.Do(func() {}); h.server != nil { // no later registration opens the port
		h.server.Close()
	}
	return nil
}

// presenceState is what one naming client needs to answer. Naming.mu guards it.
type presenceState struct {
	metadata     string             // the value of [presence.MetadataKey]; "" before the first registration
	remove       func()             // ends the answers; nil before the first registration
	deregistered map[recordKey]bool // the records that the program has removed

	ping         chan struct{} // closed when the last request to Nacos has ended; nil before the first one
	pingEndedAt  time.Time     // zero while that request runs
	pingFailedAt time.Time
}

// addPresence makes a new record name the presence port, if the process has a colour.
func (n *Naming) addPresence(r *record) {
	params := r.registeredParams()
	if n.id.Color == sdk.Neutral || len(params) == 0 {
		return
	}
	server := n.presenceHost.serverFor(params[0].Ip)
	n.mu.Lock()
	defer n.mu.Unlock()
	if server == nil || n.closed {
		return
	}
	p := &n.presence
	if p.remove == nil {
		p.metadata, p.remove = server.Add(presence.Provider{WantsCalls: n.wantsCalls, HasLostRegistry: n.hasLostRegistry})
		p.deregistered = map[recordKey]bool{}
	}
	delete(p.deregistered, newRecordKey(r.group, r.service))
	r.presence = p.metadata
}

// wantsCalls reports whether the registry should list all records. A caller does not name the record that it misses.
func (n *Naming) wantsCalls() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	isEnabled := n.wantedState().Enabled
	for _, r := range n.records {
		if !r.mayBeEnabled || !isEnabled && !r.isDisableDeferred {
			return false
		}
	}
	return len(n.records) > 0 && len(n.presence.deregistered) == 0
}

// hasLostRegistry reports whether the process has no connection to Nacos, or has had none so recently that callers may
// not see its records yet. Otherwise Nacos hides the records on purpose, as after an edit in its console.
//
// Nacos can drop a connection before the client notices. So only the answer to a request proves the connection.
func (n *Naming) hasLostRegistry() bool {
	hasFailedRecently := func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return time.Since(n.lastDisconnectedAt) < maxRetention || time.Since(n.presence.pingFailedAt) < maxRetention
	}
	if !naming.IsConnected(n.INamingClient) || hasFailedRecently() {
		return true
	}
	limit := time.NewTimer(presence.MaxCheckTime)
	defer limit.Stop()
	select {
	case <-n.pingRegistry():
		return hasFailedRecently()
	case <-limit.C:
		return true
	}
}

// pingRegistry reads the name of one service over the connection that carries the records. A refusal is an answer too.
// The channel closes when the request has ended. All callers share one request, and its result for a second.
func (n *Naming) pingRegistry() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	p := &n.presence
	if p.ping != nil && (p.pingEndedAt.IsZero() || time.Since(p.pingEndedAt) < connectionCheckInterval) {
		return p.ping
	}
	ended := make(chan struct{})
	p.ping, p.pingEndedAt = ended, time.Time{}
	go func() {
		defer close(ended)
		_, err := n.GetAllServicesInfo(vo.GetAllServiceInfoParam{PageNo: 1, PageSize: 1})
		hasFailed := err != nil && n.isUnreachableError(err)
		n.mu.Lock()
		defer n.mu.Unlock()
		if p.pingEndedAt = time.Now(); hasFailed {
			p.pingFailedAt = p.pingEndedAt
		}
	}()
	return ended
}
