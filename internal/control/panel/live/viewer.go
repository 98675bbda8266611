package live

import (
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// Viewer is one stream. For each part it keeps only the newest pending change.
type Viewer struct {
	mu                 sync.Mutex
	pendingUpdates     map[string]pendingUpdate
	lastSequenceNumber int
	version            int64
	ready              wake.Signal
	hubInstanceID      string
}

// pendingUpdate is a changed part that a viewer has not received yet.
type pendingUpdate struct {
	sequenceNumber int
	ID             string        `json:"id"`
	HTML           template.HTML `json:"html"`
}

func (v *Viewer) enqueue(updated []Fragment, version int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, f := range updated {
		for _, row := range f.Rows { // the part contains them
			delete(v.pendingUpdates, row.ID)
		}
		v.lastSequenceNumber++
		v.pendingUpdates[f.ID] = pendingUpdate{v.lastSequenceNumber, f.ID, f.HTML}
	}
	v.version = version
	v.ready.Notify()
}

// Ready returns a channel that receives when the viewer has pending changes.
func (v *Viewer) Ready() <-chan struct{} { return v.ready }

// TakeEvent returns the pending changes as one server-sent event, and forgets them.
func (v *Viewer) TakeEvent() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	updates := slices.SortedFunc(maps.Values(v.pendingUpdates), func(a, b pendingUpdate) int { return a.sequenceNumber - b.sequenceNumber })
	clear(v.pendingUpdates)
	var b strings.Builder
	fmt.Fprintf(&b, "id: %s.%d\nevent: parts\ndata: ", v.hubInstanceID, v.version)
	enc := json.NewEncoder(&b) // ends the line
	enc.SetEscapeHTML(false)   // only the panel's own script uses it
	_ = enc.Encode(updates)    // strings always encode to JSON
	b.WriteByte('\n')
	return b.String()
}
