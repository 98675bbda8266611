package elasticjob

import (
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"sync"

	"github.com/go-zookeeper/zk"
	"golang.org/x/sync/errgroup"
)

// maxConcurrentReads limits how many nodes of a job are read at the same time.
const maxConcurrentReads = 8

// readJob reads the state of a job. With watch, it sets watches on all changes that may start a run: a
// changed status of a server, an instance that joins, or a resharding.
//
// It reads the instances last. If a mark is gone because its instance is gone, the snapshot
// therefore does not contain the instance either.
func (t *jobTree) readJob(name string, watch bool) (*snapshot, error) {
	s := &snapshot{Servers: map[string]server{}, Instances: map[string]instance{}, Items: map[int]shardState{}, Records: map[string]disableRecord{}}
	base := t.root + "/" + name
	parts := []func() error{
		func() error { return t.watchForFirstServer(base, watch) },
		func() error { return t.readServers(s, base+"/servers", watch) },
		func() error { return t.readDisableRecords(s, t.recordsPath(name)) },
		func() error { return t.readConfig(s, base+"/config") },
		func() error { return t.readLeader(s, base+"/leader", watch) },
		func() error { return t.readShards(s, base+"/sharding") },
	}
	if err := runConcurrently(len(parts), func(i int) error { return parts[i]() }); err != nil {
		return nil, err
	}
	if err := t.readInstances(s, base+"/instances", watch); err != nil {
		return nil, err
	}
	return s, t.readNewlyJoinedServers(s, base+"/servers", watch)
}

// watchForFirstServer detects when the first server of a job joins. A node that does not exist yet cannot be
// watched itself.
func (t *jobTree) watchForFirstServer(base string, watch bool) error {
	if !watch {
		return nil
	}
	_, _, err := t.children(base, true)
	return err
}

// runConcurrently calls f for 0 to n-1, up to maxConcurrentReads calls at the same time. It returns the first error,
// because the others have the same cause.
func runConcurrently(n int, f func(i int) error) error {
	var reads errgroup.Group
	reads.SetLimit(maxConcurrentReads)
	for i := range n {
		reads.Go(func() error { return f(i) })
	}
	return reads.Wait()
}

// forEachChild calls f for the name of each child of a node.
func (t *jobTree) forEachChild(path string, watch bool, f func(name string) error) error {
	names, _, err := t.children(path, watch)
	if err != nil {
		return err
	}
	return runConcurrently(len(names), func(i int) error { return f(names[i]) })
}

func (t *jobTree) readServers(s *snapshot, path string, watch bool) error {
	var mu sync.Mutex
	return t.forEachChild(path, false, func(ip string) error {
		srv, ok, err := t.readServer(path+"/"+ip, watch)
		if ok {
			mu.Lock()
			defer mu.Unlock()
			s.Servers[ip] = srv
		}
		return err
	})
}

func (t *jobTree) readServer(path string, watch bool) (srv server, ok bool, err error) {
	text, stat, ok, err := t.get(path, watch)
	return server{Status: text, Version: stat.Version, CreatedZxid: stat.Czxid, ModifiedZxid: stat.Mzxid}, ok, err
}

// readNewlyJoinedServers reads the servers that have joined since the servers were listed. Once their
// instances are known, no watch would report them.
func (t *jobTree) readNewlyJoinedServers(s *snapshot, path string, watch bool) error {
	for _, i := range s.Instances {
		if _, there := s.Servers[i.IP]; there || i.IP == "" {
			continue
		}
		srv, ok, err := t.readServer(path+"/"+i.IP, watch)
		if err != nil {
			return err
		}
		if ok {
			s.Servers[i.IP] = srv
		}
	}
	return nil
}

func (t *jobTree) readDisableRecords(s *snapshot, path string) error {
	var mu sync.Mutex
	return t.forEachChild(path, false, func(ip string) error {
		text, stat, ok, err := t.get(path+"/"+ip, false)
		if ok {
			var r disableRecordJSON
			_ = json.Unmarshal([]byte(text), &r) // an unreadable record matches no server
			mu.Lock()
			defer mu.Unlock()
			s.Records[ip] = disableRecord{ServerZxid: r.Server, Zxid: stat.Mzxid}
		}
		return err
	})
}

func (t *jobTree) readConfig(s *snapshot, path string) error {
	text, _, ok, err := t.get(path, false)
	if ok {
		config, bad := parseConfig(text)
		if s.Config = config; bad != nil {
			s.BadConfig = bad.Error()
		}
	}
	return err
}

func (t *jobTree) readLeader(s *snapshot, path string, watch bool) (err error) {
	if s.Leader, _, _, err = t.get(path+"/election/instance", false); err != nil {
		return err
	}
	flags, _, err := t.children(path+"/sharding", watch) // "necessary" or "processing"
	s.Resharding = len(flags) > 0
	return err
}

func (t *jobTree) readShards(s *snapshot, path string) error {
	var mu sync.Mutex
	return t.forEachChild(path, false, func(name string) error {
		n, err := strconv.Atoi(name)
		if err != nil {
			return nil // not an item
		}
		i, err := t.readShard(path + "/" + name)
		mu.Lock()
		defer mu.Unlock()
		s.Items[n] = i
		return err
	})
}

func (t *jobTree) readShard(path string) (i shardState, err error) {
	names, stat, err := t.children(path, false)
	if err != nil {
		return i, err
	}
	i.Changes = stat.Cversion
	for _, kind := range names {
		switch kind {
		case "instance", markRunningNode, markFailoverNode, markFailoveringNode:
		default:
			continue
		}
		text, stat, ok, err := t.get(path+"/"+kind, false)
		if err != nil {
			return i, err
		}
		switch {
		case !ok: // deleted in the meantime
		case kind == "instance":
			i.Owner = text
		default:
			i.Marks = append(i.Marks, runMark{Kind: kind, Instance: text, Zxid: stat.Mzxid, IsPersistent: stat.EphemeralOwner == 0})
		}
	}
	return i, nil
}

func (t *jobTree) readInstances(s *snapshot, path string, watch bool) error {
	var mu sync.Mutex
	return t.forEachChild(path, watch, func(id string) error {
		text, stat, ok, err := t.get(path+"/"+id, false)
		if ok {
			ip, known := parseInstanceIP(id)
			if !known {
				ip = serverIP(text)
			}
			mu.Lock()
			defer mu.Unlock()
			s.Instances[id] = instance{IP: ip, CreatedZxid: stat.Czxid}
		}
		return err
	})
}

// serverIP returns the address in the data of an instance, or "" if there is none.
func serverIP(text string) string {
	for line := range strings.Lines(text) {
		if ip, found := strings.CutPrefix(strings.TrimSpace(line), "serverIp: "); found {
			if ip, ok := parseInstanceIP(ip + "@-@"); ok {
				return ip
			}
		}
	}
	return ""
}

// listJobs lists the jobs of the namespace.
func (t *jobTree) listJobs() ([]string, error) {
	if _, _, err := t.Get(t.root); err != nil {
		return nil, err
	}
	names, _, err := t.children(t.root, true)
	return names, err
}

// errNoNamespace is returned by Open for a namespace that does not exist.
var errNoNamespace = errors.New("no such namespace")

// namespaces lists the existing namespaces for an error message.
func (t *jobTree) namespaces() string {
	names, _, _ := t.Children("/")
	var all []string
	for _, n := range names {
		if n != "zookeeper" && "/"+n != disableRecordsRoot {
			all = append(all, n)
		}
	}
	if len(all) > 10 {
		all = append(all[:10], "…")
	}
	return strings.Join(all, ", ")
}

var _ conn = (*zk.Conn)(nil)
