package bghttp

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/directory"
	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	// secretKey is the key of [hop.Peer.Secret] in the metadata of an instance.
	secretKey = "bluegreen-hop"
	// streamGracePeriod is how long a process that leaves its load balancer still carries the streams of the
	// other colour. Their handlers do not know of its drain.
	streamGracePeriod = 10 * time.Second
)

// peers follows the other processes of this service in the registry.
type peers struct {
	hop.Config
	client *sdk.Client
	list   route.List[*peer]
	lost   *lostcolor.Breaker
}

type peer struct {
	hop.Peer
	class view.Class
}

// newPeers prepares a server for hops. It returns nil if no option needs them.
func newPeers(client *sdk.Client, server *http.Server, l net.Listener, opts []tracing.MiddlewareOption) (p *peers, err error) {
	p = &peers{client: client}
	isNeeded := false
	for _, o := range opts {
		if o, ok := o.(peerOption); ok {
			o.apply(&p.Config)
			isNeeded = true
		}
	}
	if !isNeeded {
		return nil, nil
	}
	for _, prefix := range p.Assets {
		if !strings.HasPrefix(prefix, "/") || strings.Contains(prefix, "*") {
			return nil, fmt.Errorf("bghttp: WithAssets: invalid prefix %q: want the beginning of a path, such as /assets/", prefix)
		}
	}
	if p.Link, err = hop.NewLink(server); err != nil {
		return nil, fmt.Errorf("bghttp: failed to prepare TLS between the colours: %w", err)
	}
	p.Peers, p.lost = p.ofOtherColor, client.Process().LostColors
	client.OnShutdown(sdk.StopClients, "connections to the other colour", func(context.Context) error { p.Link.Reset(); return nil })
	if p.IsEntry {
		p.Balanced, p.StreamGracePeriod = followBalancer(client).context, streamGracePeriod
		client.Process().Outcomes.IsEntry.Store(true)
		client.Process().ListDemand.Raise()
		client.AddPart(hop.EntrySection, entryPart{p, l.Addr().(*net.TCPAddr).Port})
	}
	return p, nil
}

// withSecret returns a record from which the peers learn the secret of this process.
func (p *peers) withSecret(record registry.Record) registry.Record {
	metadata := map[string]string{}
	maps.Copy(metadata, record.Metadata)
	metadata[secretKey], record.Metadata = p.Link.Secret, metadata
	return record
}

// watch subscribes to the record of the server. p may be nil.
func (p *peers) watch(records *directory.Directory, at directory.Location) error {
	if p == nil {
		return nil
	}
	if err := records.Subscribe(at, p.setInstances); err != nil {
		return fmt.Errorf("bghttp: failed to watch the other processes of %s: %w", at.Name, err)
	}
	return nil
}

func (p *peers) setInstances(list []model.Instance) {
	var all []*peer
	for _, in := range list {
		color, _ := sdk.ParseColor(in.Metadata[registry.KeyColor]) // an unknown colour counts as neutral
		class := view.Class{Service: in.Metadata[registry.KeyService], Color: color, Version: in.Metadata[registry.KeyVersion]}
		if secret := in.Metadata[secretKey]; in.Enable && in.Healthy && secret != "" && color != sdk.Neutral && class.Service == p.client.Identity().Service {
			all = append(all, &peer{hop.Peer{Address: net.JoinHostPort(in.Ip, strconv.FormatUint(in.Port, 10)), Secret: secret}, class})
		}
	}
	p.list.Set(all, func(in *peer) view.Class { return in.class })
	p.client.Recheck()
}

// ofOtherColor implements [hop.Config.Peers].
func (p *peers) ofOtherColor() []hop.Peer {
	own, v := p.client.Identity(), p.list.View()
	if v == nil {
		return nil
	}
	picked := v.Pick(p.client.Rules(), sdk.Caller{Service: own.Service, Color: own.Color.Other()}, sdk.Request{}, sdk.Decision{})
	if picked.Decision.Color != own.Color.Other() || len(picked.Instances) == 0 || p.avoidsOtherColor() {
		return nil
	}
	all := make([]hop.Peer, len(picked.Instances))
	for i, in := range picked.Instances {
		all[i] = in.Peer
	}
	return all
}

// avoidsOtherColor reports whether this process serves a request itself, because Nacos has lost the other colour and
// the requests to it fail.
func (p *peers) avoidsOtherColor() bool {
	own := p.client.Identity()
	if ch := p.client.Rules().ActiveChannel(own.Service); ch == nil || ch.WhenEmpty == sdk.Fail {
		return false
	}
	isAdmitted, _ := p.lost.Admit(own.Service, outcome.Color(own.Color.Other()))
	return !isAdmitted
}

// entryPart tells control that the process is an entry.
type entryPart struct {
	peers *peers
	port  int
}

// Behind implements [sdk.Part]. A colour gets a share only when all entries see it.
func (e entryPart) Behind(ch *sdk.Channel) []sdk.Blocker { return e.peers.list.Blind(ch) }

// Section implements [sdk.SectionPart].
func (e entryPart) Section() any { return hop.Entry{Port: e.port} }
