package elasticjob

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"
)

// conn contains the methods of [zk.Conn] that this package uses.
type conn interface {
	Children(path string) ([]string, *zk.Stat, error)
	ChildrenW(path string) ([]string, *zk.Stat, <-chan zk.Event, error)
	Get(path string) ([]byte, *zk.Stat, error)
	GetW(path string) ([]byte, *zk.Stat, <-chan zk.Event, error)
	Multi(ops ...any) ([]zk.MultiResponse, error)
}

// disableRecordsRoot is the parent node of this program's records. It is outside the namespaces, because
// ElasticJob and its console treat every node in a namespace as a job.
const disableRecordsRoot = "/bluegreen-elasticjob"

// jobTree reads and writes the jobs of a namespace. Its methods may be called concurrently.
type jobTree struct {
	conn
	root        string // parent node of the jobs
	acl         []zk.ACL
	onJobChange func(job string) // called after a change of a job; "" stands for all jobs

	mu            sync.Mutex
	activeWatches map[string]bool // active watches, by kind and path
}

func newTree(cfg *Config, wake func(job string)) *jobTree {
	t := &jobTree{root: "/" + cfg.Namespace, acl: zk.WorldACL(zk.PermAll), onJobChange: wake, activeWatches: map[string]bool{}}
	if cfg.Digest != "" {
		t.acl = zk.AuthACL(zk.PermAll) // as the Java programs do if they have a digest
	}
	return t
}

// handleEvent handles an event of the ZooKeeper client, on the goroutine of the client.
func (t *jobTree) handleEvent(e zk.Event) {
	if e.Path == "" {
		if e.State == zk.StateHasSession {
			t.onJobChange("")
		}
		return
	}
	t.mu.Lock()
	delete(t.activeWatches, "children "+e.Path)
	delete(t.activeWatches, "data "+e.Path)
	t.mu.Unlock()
	job, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(e.Path, t.root), "/"), "/")
	t.onJobChange(job)
}

// reserveWatch reports whether a watch must be set. The client keeps each watch until it fires, so a node
// must not get a second one.
func (t *jobTree) reserveWatch(watch bool, key string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !watch || t.activeWatches[key] {
		return false
	}
	t.activeWatches[key] = true
	return true
}

func (t *jobTree) releaseWatch(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.activeWatches, key)
}

// children returns the names of a node's children. A node that does not exist has none.
func (t *jobTree) children(path string, watch bool) (names []string, stat zk.Stat, err error) {
	var s *zk.Stat
	if key := "children " + path; t.reserveWatch(watch, key) {
		if names, s, _, err = t.ChildrenW(path); err != nil {
			t.releaseWatch(key)
		}
	} else {
		names, s, err = t.Children(path)
	}
	return names, statOrZero(s), ignoreMissingNode(path, err)
}

// get reads a node; ok is false if it does not exist.
func (t *jobTree) get(path string, watch bool) (data string, stat zk.Stat, ok bool, err error) {
	var text []byte
	var s *zk.Stat
	if key := "data " + path; t.reserveWatch(watch, key) {
		if text, s, _, err = t.GetW(path); err != nil {
			t.releaseWatch(key)
		}
	} else {
		text, s, err = t.Get(path)
	}
	return string(text), statOrZero(s), err == nil, ignoreMissingNode(path, err)
}

func statOrZero(s *zk.Stat) zk.Stat {
	if s == nil {
		return zk.Stat{}
	}
	return *s
}

func ignoreMissingNode(path string, err error) error {
	if err == nil || errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	return fmt.Errorf("failed to read node %s: %w", path, err)
}

// disableRecordJSON is the content of a record. At and By are for operators.
type disableRecordJSON struct {
	Server int64  `json:"server"`
	At     string `json:"at"`
	By     string `json:"by"`
}

func (t *jobTree) recordsPath(job string) string { return disableRecordsRoot + t.root + "/" + job }

// applyWrite performs a write in one transaction. It changes a server only if its status has not changed
// since it was read. A disabled server is recorded in the same transaction.
func (t *jobTree) applyWrite(job string, w write) error {
	path := t.recordsPath(job) + "/" + w.ip
	set := func(status string) any {
		return &zk.SetDataRequest{Path: t.root + "/" + job + "/servers/" + w.ip, Data: []byte(status), Version: w.server.Version}
	}
	var ops []any
	switch w.action {
	case actionDisable:
		ops = append(ops, set(statusDisabled))
		text := encodeDisableRecord(w.server)
		if w.record == (disableRecord{}) {
			ops = append(ops, &zk.CreateRequest{Path: path, Data: text, Acl: t.acl})
		} else {
			ops = append(ops, &zk.SetDataRequest{Path: path, Data: text, Version: -1})
		}
	case actionEnable:
		ops = append(ops, set(statusEnabled), &zk.DeleteRequest{Path: path, Version: -1})
	case actionDeleteRecord:
		ops = append(ops, &zk.DeleteRequest{Path: path, Version: -1})
	case actionReshard:
		ops = append(ops, &zk.CreateRequest{Path: t.root + "/" + job + "/leader/sharding/necessary", Acl: t.acl})
	}
	_, err := t.Multi(ops...)
	if errors.Is(err, zk.ErrNoNode) && w.action == actionDisable {
		if err := t.createRecordsNode(job); err != nil {
			return err
		}
		_, err = t.Multi(ops...)
	}
	return err
}

func encodeDisableRecord(s server) []byte {
	host, _ := os.Hostname() // the host is only for operators
	text, _ := json.Marshal(disableRecordJSON{Server: s.CreatedZxid, At: time.Now().UTC().Format(time.RFC3339), By: host + ":" + strconv.Itoa(os.Getpid())})
	return text
}

// createRecordsNode creates the parent node of a job's records.
func (t *jobTree) createRecordsNode(job string) error {
	parts := strings.Split(t.recordsPath(job), "/")
	for n := 2; n <= len(parts); n++ {
		path := strings.Join(parts[:n], "/")
		if _, err := t.Multi(&zk.CreateRequest{Path: path, Acl: t.acl}); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return fmt.Errorf("failed to create node %s: %w", path, err)
		}
	}
	return nil
}

// isConflict reports whether a write failed because another program has changed the nodes.
func isConflict(err error) bool {
	return errors.Is(err, zk.ErrBadVersion) || errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNodeExists)
}

// isPermanent reports whether ZooKeeper has rejected a request in a way that a retry cannot solve.
func isPermanent(err error) bool {
	return errors.Is(err, zk.ErrNoAuth) || errors.Is(err, zk.ErrAuthFailed) || errors.Is(err, zk.ErrInvalidACL)
}
