package nacos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// visibilityDelay is the time after which Nacos certainly shows a write. Usually it takes a second.
	visibilityDelay = 5 * time.Second
	// repairInterval is the time between two attempts to repair a list. If an attempt has no effect,
	// an operator has disabled the instance in the Nacos console.
	repairInterval = time.Minute
)

// memberList is the state of one member list in this process.
type memberList struct {
	name      string
	writeLock attempt.Serializer // serializes the writes

	// Guarded by the coordinator's mu.
	localMembers   []*job.Member   // members of this process; more than one only in tests
	knownIDs       map[string]bool // IDs of all members of this process, including those that have left
	nextRepairTime time.Time       // until then, Nacos may still show an older state
	watchers       map[int]func()
	nextWatcherID  int
}

// getOrCreateList returns the list with the given name and creates it if necessary. The caller holds c.mu.
func (c *Coordinator) getOrCreateList(name string) *memberList {
	l := c.memberLists[name]
	if l == nil {
		l = &memberList{name: name, writeLock: attempt.NewSerializer(), knownIDs: map[string]bool{}, watchers: map[int]func(){}}
		c.memberLists[name] = l
	}
	return l
}

// Join implements [job.Coordinator]. After a lost connection, the process joins again
// automatically. Closing the coordinator leaves all lists.
func (c *Coordinator) Join(ctx context.Context, name string, m job.Member) (func(context.Context) error, error) {
	if m.ID == "" {
		return nil, fmt.Errorf("join member list %s: the member has no ID", name)
	}
	client, err := c.namingClient.Get(ctx)
	if err != nil {
		return nil, c.wrapError(ctx, "join "+name, err)
	}
	c.mu.Lock()
	l := c.getOrCreateList(name)
	c.mu.Unlock()
	leave := func(ctx context.Context) error {
		if c.ctx.Err() != nil {
			return nil // closing the connection has removed the process
		}
		err := c.updateRegistration(ctx, client, l, func() {
			l.localMembers = slices.DeleteFunc(l.localMembers, func(other *job.Member) bool { return other == &m })
		})
		if err != nil {
			return c.wrapError(ctx, "leave "+name, err)
		}
		return nil
	}
	err = c.updateRegistration(ctx, client, l, func() { l.localMembers = append(l.localMembers, &m) })
	if err != nil {
		// The process may be on the list in spite of the error. Remove it.
		c.mu.Lock()
		c.runInBackground(func() { _ = leave(c.ctx) })
		c.mu.Unlock()
		return nil, c.wrapError(ctx, "join "+name, err)
	}
	return leave, nil
}

// updateRegistration changes the members of this process and sends them to the server. If the caller of an
// earlier write has given up, that write still finishes first.
func (c *Coordinator) updateRegistration(ctx context.Context, client *naming.Client, l *memberList, change func()) error {
	return l.writeLock.Run(ctx, func() error {
		defer c.scheduleReread(l)
		c.mu.Lock()
		change()
		instances := make([]model.Instance, len(l.localMembers))
		for i, m := range l.localMembers {
			instances[i] = c.newInstance(m)
			l.knownIDs[m.ID] = true
		}
		c.mu.Unlock()
		if len(instances) == 0 {
			_, err := client.DeregisterInstance(l.name, c.group, model.Instance{Ip: c.ip, Port: 1, Ephemeral: true})
			return err
		}
		_, err := client.BatchRegisterInstance(l.name, c.group, instances)
		return err
	})
}

// scheduleReread reads the list some time after a write, so that repair can check it.
func (c *Coordinator) scheduleReread(l *memberList) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if calm := time.Now().Add(c.visibilityDelay); calm.After(l.nextRepairTime) {
		l.nextRepairTime = calm
	}
	c.runInBackground(func() {
		if pause.For(c.ctx, c.visibilityDelay) {
			_, _ = c.Members(c.ctx, l.name)
		}
	})
}

// Members implements [job.Coordinator]. It queries the server on each call.
func (c *Coordinator) Members(ctx context.Context, name string) ([]job.Member, error) {
	client, err := c.namingClient.Get(ctx)
	if err != nil {
		return nil, textMembersUnlisted.NewError(name, c.docs.Location(), c.addDiagnosis(ctx, err))
	}
	hosts, err := attempt.Run(ctx, func() ([]model.Instance, error) { return client.Instances(c.group, name) })
	if err != nil {
		return nil, textMembersUnlisted.NewError(name, c.docs.Location(), c.addDiagnosis(ctx, err))
	}
	members := instancesToMembers(hosts)
	c.repairRegistration(client, name, members)
	return members, nil
}

// repairRegistration writes the members of this process again if the list differs from them. A registration
// or a deregistration may have failed, or a busy server may have applied them in the wrong order.
func (c *Coordinator) repairRegistration(client *naming.Client, name string, found []job.Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.memberLists[name]
	if l == nil || len(l.writeLock) > 0 || time.Now().Before(l.nextRepairTime) {
		return
	}
	wrong := slices.ContainsFunc(found, func(f job.Member) bool {
		return l.knownIDs[f.ID] && !slices.ContainsFunc(l.localMembers, func(m *job.Member) bool { return m.ID == f.ID })
	}) || slices.ContainsFunc(l.localMembers, func(m *job.Member) bool {
		return !slices.ContainsFunc(found, func(f job.Member) bool { return f.ID == m.ID })
	})
	if !wrong {
		return
	}
	l.nextRepairTime = time.Now().Add(repairInterval)
	c.log.Warn("bluegreen: the member list in Nacos differs from what this process registered; registering again", "job", name)
	c.runInBackground(func() { _ = c.updateRegistration(c.ctx, client, l, func() {}) })
}

// Jobs returns the names of the lists that have members, sorted. It omits those of workers.
func (c *Coordinator) Jobs(ctx context.Context) ([]string, error) {
	client, err := c.namingClient.Get(ctx)
	if err != nil {
		return nil, textJobsUnlisted.NewError(c.docs.Location(), c.addDiagnosis(ctx, err))
	}
	jobs, err := attempt.Run(ctx, func() ([]string, error) {
		names, err := client.Services(c.group)
		names = slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, inventory.WorkerListPrefix) })
		var jobs []string
		for i := 0; i < len(names) && err == nil; i++ {
			// Nacos lists a service for a while after its last instance has left.
			var hosts []model.Instance
			if hosts, err = client.Instances(c.group, names[i]); len(instancesToMembers(hosts)) > 0 {
				jobs = append(jobs, names[i])
			}
			err = errors.Join(err, ctx.Err())
		}
		return jobs, err
	})
	if err != nil {
		return nil, textJobsUnlisted.NewError(c.docs.Location(), c.addDiagnosis(ctx, err))
	}
	return jobs, nil
}

// Keys of an instance's metadata.
const (
	keyID         = "id"
	keyColor      = "color"
	keyLane       = "lane"
	keyVersion    = "version"
	keyHost       = "host"
	keyDefinition = "definition"
	keyClaims     = "claims"
)

const maxTextBytes = 160 // maximum bytes of a text that is only for operators; Nacos limits the metadata

// newInstance returns the Nacos instance of a member. Its address has no meaning, but differs between
// the processes of a host.
func (c *Coordinator) newInstance(m *job.Member) model.Instance {
	metadata := map[string]string{
		keyID: m.ID, keyVersion: truncate(m.Version), keyHost: truncate(m.Host), keyDefinition: m.Definition,
	}
	if m.Color != sdk.Neutral {
		metadata[keyColor] = m.Color.String()
	}
	if m.UsesClaims {
		metadata[keyClaims] = "true"
	}
	if m.Lane != "" {
		metadata[keyLane] = m.Lane
	}
	return model.Instance{Ip: c.ip, Port: naming.Port(m.ID, 1), Weight: 1, Enable: true, Healthy: true, Ephemeral: true, Metadata: metadata}
}

// truncate shortens a text to at most maxTextBytes bytes.
func truncate(s string) string {
	if len(s) <= maxTextBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxTextBytes-len("…")], "") + "…"
}

// instancesToMembers returns the members in a list of instances, sorted by ID. A process that has just
// reconnected may be listed twice; it is returned once.
func instancesToMembers(hosts []model.Instance) []job.Member {
	var members []job.Member
	for _, h := range hosts {
		color, err := sdk.ParseColor(h.Metadata[keyColor])
		if h.Metadata[keyID] == "" || err != nil {
			continue // not an instance of this package
		}
		members = append(members, job.Member{
			ID: h.Metadata[keyID], Color: color, Lane: h.Metadata[keyLane], Version: h.Metadata[keyVersion], Host: h.Metadata[keyHost], Definition: h.Metadata[keyDefinition],
			UsesClaims: h.Metadata[keyClaims] == "true",
		})
	}
	slices.SortFunc(members, func(a, b job.Member) int { return strings.Compare(a.ID, b.ID) })
	return slices.CompactFunc(members, func(a, b job.Member) bool { return a.ID == b.ID })
}
