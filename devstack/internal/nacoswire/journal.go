package nacoswire

import (
	"slices"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// The types of naming writes.
const (
	WriteRegister   = "register"
	WriteDeregister = "deregister"
	WriteBatch      = "batch"
)

// journalLimit is the maximum length of a journal. When a journal is full, its older half is
// dropped.
const journalLimit = 50_000

// appendBounded appends an entry to a journal.
func appendBounded[T any](journal []T, entry T) []T {
	if len(journal) >= journalLimit {
		journal = append(make([]T, 0, journalLimit), journal[journalLimit/2:]...)
	}
	return append(journal, entry)
}

// Write is a received naming write. It may not have taken effect.
type Write struct {
	Time      time.Time // by the machine's clock
	Type      string    // one of the constants
	Service   ServiceKey
	Instances []model.Instance // as sent by the client
	Conn      string           // ID of the connection
	App       string           // application name of the connection
	Applied   bool             // false if a fault, an exclusion or an error prevented the write from taking effect
}

// journal contains the received naming writes.
type journal struct {
	mu     sync.Mutex
	writes []Write
}

// applyAndRecord calls serve and adds the write in one step. So a reader that has seen the effect of a write
// also finds the write in the journal.
func (j *journal) applyAndRecord(w Write, serve func() (applied bool)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	w.Applied = serve()
	j.writes = appendBounded(j.writes, w)
}

func (j *journal) snapshot() []Write {
	j.mu.Lock()
	defer j.mu.Unlock()
	all := slices.Clone(j.writes)
	for i := range all {
		all[i].Instances = cloneInstances(all[i].Instances)
	}
	return all
}

// parseNamingWrite returns the naming write in a request. ok is false for all other requests.
func parseNamingWrite(c *conn, typ string, body []byte) (w Write, ok bool) {
	if typ != "InstanceRequest" && typ != "BatchInstanceRequest" {
		return Write{}, false
	}
	req, k, err := decodeServiceRequest[instanceRequest](body)
	if err != nil {
		return Write{}, false
	}
	w = Write{Time: time.Now(), Conn: c.id, App: c.describe().App, Service: k, Instances: []model.Instance{req.Instance}}
	switch {
	case typ == "BatchInstanceRequest":
		w.Type, w.Instances = WriteBatch, req.Instances
	case req.Type == actionDeregister:
		w.Type = WriteDeregister
	default:
		w.Type = WriteRegister
	}
	return w, true
}
