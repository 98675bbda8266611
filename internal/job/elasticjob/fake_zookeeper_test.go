package elasticjob

import (
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/go-zookeeper/zk"
)

// fakeZooKeeper is an in-memory ZooKeeper with the features that this package needs. Only the newest client
// gets events.
type fakeZooKeeper struct {
	mu               sync.Mutex
	nodes            map[string]*znode
	zxid             int64
	watches          map[string]bool
	onEvent          func(zk.Event)
	callErr          error         // returned by every call
	writeErr         error         // returned by every write
	unblockCalls     chan struct{} // every call waits until it is closed
	readCount        int
	duplicateWatches int               // watches that were set twice; the real client would keep both
	beforeRead       func(path string) // called before each read
	beforeWrite      func()            // called once, before the next write
}

type znode struct {
	data string
	stat zk.Stat
}

func newFakeZooKeeper() *fakeZooKeeper {
	return &fakeZooKeeper{nodes: map[string]*znode{"/": {}}, watches: map[string]bool{}, onEvent: func(zk.Event) {}, beforeRead: func(string) {}}
}

// beginCall starts a call and returns the configured fault.
func (z *fakeZooKeeper) beginCall() error {
	z.mu.Lock()
	hang, fault := z.unblockCalls, z.callErr
	z.readCount++
	z.mu.Unlock()
	if hang != nil {
		<-hang
	}
	return fault
}

func (z *fakeZooKeeper) countReads() int {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.readCount
}

func (z *fakeZooKeeper) onRead(f func(path string)) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.beforeRead = f
}

func (z *fakeZooKeeper) failCalls(err error) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.callErr = err
}

func (z *fakeZooKeeper) failWrites(err error) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.writeErr = err
}

func (z *fakeZooKeeper) Children(p string) ([]string, *zk.Stat, error) {
	names, stat, _, err := z.children(p, false)
	return names, stat, err
}

func (z *fakeZooKeeper) ChildrenW(p string) ([]string, *zk.Stat, <-chan zk.Event, error) {
	return z.children(p, true)
}

// connect replaces the current client.
func (z *fakeZooKeeper) connect(event func(zk.Event)) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.onEvent, z.watches = event, map[string]bool{}
}

func (z *fakeZooKeeper) watch(key string) {
	if z.watches[key] {
		z.duplicateWatches++
	}
	z.watches[key] = true
}

func (z *fakeZooKeeper) children(p string, watch bool) ([]string, *zk.Stat, <-chan zk.Event, error) {
	if err := z.beginCall(); err != nil {
		return nil, nil, nil, err
	}
	z.mu.Lock()
	reading := z.beforeRead
	z.mu.Unlock()
	reading(p)
	z.mu.Lock()
	defer z.mu.Unlock()
	n := z.nodes[p]
	if n == nil {
		return nil, nil, nil, zk.ErrNoNode
	}
	if watch {
		z.watch("children " + p)
	}
	var names []string
	for other := range z.nodes {
		if other != "/" && path.Dir(other) == p {
			names = append(names, path.Base(other))
		}
	}
	stat := n.stat
	return names, &stat, nil, nil
}

func (z *fakeZooKeeper) Get(p string) ([]byte, *zk.Stat, error) {
	data, stat, _, err := z.get(p, false)
	return data, stat, err
}

func (z *fakeZooKeeper) GetW(p string) ([]byte, *zk.Stat, <-chan zk.Event, error) {
	return z.get(p, true)
}

func (z *fakeZooKeeper) get(p string, watch bool) ([]byte, *zk.Stat, <-chan zk.Event, error) {
	if err := z.beginCall(); err != nil {
		return nil, nil, nil, err
	}
	z.mu.Lock()
	reading := z.beforeRead
	z.mu.Unlock()
	reading(p)
	z.mu.Lock()
	defer z.mu.Unlock()
	n := z.nodes[p]
	if n == nil {
		return nil, nil, nil, zk.ErrNoNode
	}
	if watch {
		z.watch("data " + p)
	}
	stat := n.stat
	return []byte(n.data), &stat, nil, nil
}

func (z *fakeZooKeeper) Multi(ops ...any) ([]zk.MultiResponse, error) {
	if err := z.beginCall(); err != nil {
		return nil, err
	}
	z.mu.Lock()
	faster, fault := z.beforeWrite, z.writeErr
	z.beforeWrite = nil
	z.mu.Unlock()
	if fault != nil {
		return nil, fault
	}
	if faster != nil {
		faster()
	}
	z.mu.Lock()
	before := map[string]*znode{}
	for p, n := range z.nodes {
		same := *n
		before[p] = &same
	}
	z.zxid++
	var events []zk.Event
	for _, op := range ops {
		more, err := z.apply(op)
		if err != nil {
			z.nodes = before
			z.mu.Unlock()
			return nil, err
		}
		events = append(events, more...)
	}
	events = slices.DeleteFunc(events, func(e zk.Event) bool { return !z.triggerWatches(e) })
	z.mu.Unlock()
	for _, e := range events {
		z.onEvent(e)
	}
	return nil, nil
}

func (z *fakeZooKeeper) apply(op any) ([]zk.Event, error) {
	switch op := op.(type) {
	case *zk.CreateRequest:
		parent := z.nodes[path.Dir(op.Path)]
		switch {
		case parent == nil:
			return nil, zk.ErrNoNode
		case z.nodes[op.Path] != nil:
			return nil, zk.ErrNodeExists
		}
		parent.stat.Cversion++
		z.nodes[op.Path] = &znode{string(op.Data), zk.Stat{Czxid: z.zxid, Mzxid: z.zxid, EphemeralOwner: int64(op.Flags)}}
		return []zk.Event{{Type: zk.EventNodeChildrenChanged, Path: path.Dir(op.Path)}}, nil
	case *zk.SetDataRequest:
		n := z.nodes[op.Path]
		switch {
		case n == nil:
			return nil, zk.ErrNoNode
		case op.Version >= 0 && op.Version != n.stat.Version:
			return nil, zk.ErrBadVersion
		}
		n.data, n.stat.Mzxid = string(op.Data), z.zxid
		n.stat.Version++
		return []zk.Event{{Type: zk.EventNodeDataChanged, Path: op.Path}}, nil
	case *zk.DeleteRequest:
		if z.nodes[op.Path] == nil {
			return nil, zk.ErrNoNode
		}
		delete(z.nodes, op.Path)
		if parent := z.nodes[path.Dir(op.Path)]; parent != nil {
			parent.stat.Cversion++
		}
		return []zk.Event{{Type: zk.EventNodeDeleted, Path: op.Path}, {Type: zk.EventNodeChildrenChanged, Path: path.Dir(op.Path)}}, nil
	}
	return nil, zk.ErrUnknown
}

// triggerWatches removes the watches that match an event. It reports whether there were any.
func (z *fakeZooKeeper) triggerWatches(e zk.Event) bool {
	keys := []string{"children " + e.Path, "data " + e.Path}
	switch e.Type {
	case zk.EventNodeChildrenChanged:
		keys = keys[:1]
	case zk.EventNodeDataChanged:
		keys = keys[1:]
	default:
	}
	fired := false
	for _, k := range keys {
		fired = fired || z.watches[k]
		delete(z.watches, k)
	}
	return fired
}

// put writes a node and its missing parents, as operators and Java programs do. If session is not
// 0, the node is ephemeral.
func (z *fakeZooKeeper) put(p, data string, session int64) {
	if dir := path.Dir(p); dir != "/" && !z.has(dir) {
		z.put(dir, "", 0)
	}
	if z.has(p) {
		_, _ = z.Multi(&zk.SetDataRequest{Path: p, Data: []byte(data), Version: -1})
		return
	}
	_, _ = z.Multi(&zk.CreateRequest{Path: p, Data: []byte(data), Flags: int32(session)})
}

func (z *fakeZooKeeper) has(p string) bool {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.nodes[p] != nil
}

func (z *fakeZooKeeper) nodeData(p string) string {
	z.mu.Lock()
	defer z.mu.Unlock()
	if n := z.nodes[p]; n != nil {
		return n.data
	}
	return "(missing)"
}

func (z *fakeZooKeeper) remove(p string) { _, _ = z.Multi(&zk.DeleteRequest{Path: p, Version: -1}) }

// removeAll removes a node and everything below it.
func (z *fakeZooKeeper) removeAll(p string) {
	z.mu.Lock()
	names := slices.Sorted(maps.Keys(z.nodes))
	z.mu.Unlock()
	for _, n := range slices.Backward(names) {
		if n == p || strings.HasPrefix(n, p+"/") {
			z.remove(n)
		}
	}
}

// javaInstance is an instance of a job. It changes the tree as ElasticJob does.
type javaInstance struct {
	zk      *fakeZooKeeper
	job     string // path of its node
	ip, id  string
	session int64
}

// startInstance starts an instance. This enables its server, whatever the previous status was.
func (z *fakeZooKeeper) startInstance(job, ip, pid string) *javaInstance {
	z.mu.Lock()
	session := z.zxid + 1
	z.mu.Unlock()
	j := &javaInstance{z, job, ip, ip + "@-@" + pid, session}
	if !z.has(job + "/leader/election/instance") {
		z.put(job+"/leader/election/instance", j.id, session)
	}
	z.put(job+"/servers/"+ip, "ENABLED", 0)
	z.put(job+"/instances/"+j.id, "jobInstanceId: "+j.id+"\nserverIp: "+ip+"\n", session)
	return j
}

// startShard marks an item as running. With failover, the mark remains after the end of the session.
func (j *javaInstance) startShard(item string, failover bool) {
	session := j.session
	if failover {
		session = 0
	}
	j.zk.put(j.job+"/sharding/"+item+"/running", j.id, session)
}

func (j *javaInstance) finishShard(item string) {
	j.zk.remove(j.job + "/sharding/" + item + "/running")
}

// endSession ends the session of the instance.
func (j *javaInstance) endSession() {
	j.zk.mu.Lock()
	var gone []string
	for p, n := range j.zk.nodes {
		if n.stat.EphemeralOwner == j.session {
			gone = append(gone, p)
		}
	}
	j.zk.mu.Unlock()
	for _, p := range gone {
		j.zk.remove(p)
	}
}
