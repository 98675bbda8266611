package guard

import (
	"context"
	"maps"
	"strconv"
	"time"
)

// visibilityDelay is how long the list may still show the old values after an edit.
const visibilityDelay = 3 * time.Second

// keyEnabled is the metadata key that says whether the guard lets the instance serve. If it does and the instance is
// disabled, an operator has disabled it. The next guard reads the key after a restart.
const keyEnabled = "bg.enabled"

// isMarkedEnabled reports whether the last edit of a guard lets the instance serve.
func (i Instance) isMarkedEnabled() bool { return i.Metadata[keyEnabled] == "true" }

// instanceEdit is the state that this process has set for one instance.
type instanceEdit struct {
	sentEdit             Edit
	editedAt             time.Time // time of the edit
	wasRepaired          bool      // another client changed the instance again after a repair
	isDisabledExternally bool      // another client has disabled the instance
}

// forgetMissingInstances deletes the state of all instances whose keys are not in seen. An instance that returns
// counts as new, because Nacos may have deleted the edit.
func (g *Guard) forgetMissingInstances(seen map[string]bool) {
	maps.DeleteFunc(g.edits, func(key string, _ *instanceEdit) bool { return !seen[key] })
	maps.DeleteFunc(g.deferredDisables, func(key string, _ bool) bool { return !seen[key] })
	maps.DeleteFunc(g.warnedAddresses, func(address string, _ bool) bool { return !seen[address] })
}

// reconcileInstance edits one instance according to the plan if necessary. It returns the reason why the
// instance is not yet up to date, or "".
func (g *Guard) reconcileInstance(ctx context.Context, record string, s Step) (open string) {
	key := record + " " + s.Instance.Address()
	t := g.edits[key]
	if t == nil && s.Instance.isMarkedEnabled() && !s.Instance.Enabled {
		t = &instanceEdit{isDisabledExternally: true}
	}
	s.Edit.Metadata[keyEnabled] = strconv.FormatBool(s.Edit.Enabled)
	if t != nil {
		t.isDisabledExternally = t.isDisabledExternally && !s.Instance.Enabled // the client that disabled it must enable it again
	}
	if t != nil && t.isDisabledExternally {
		s.Edit.Enabled = false
		s.Edit.Metadata[keyEnabled] = "true"
	}
	if g.setDisableDeferred(key, s.Held) {
		return "held"
	}
	switch {
	case s.Edit.matchesInstance(s.Instance):
		takenOut := t != nil && t.isDisabledExternally
		g.edits[key] = &instanceEdit{sentEdit: s.Edit, isDisabledExternally: takenOut}
		if takenOut {
			return disabledExternallyText
		}
		return ""
	case t != nil && t.sentEdit.equal(s.Edit):
		if time.Since(t.editedAt) < visibilityDelay {
			return "pending"
		}
		if t.sentEdit.Enabled && !s.Instance.Enabled {
			g.log.Warn("bluegreen: an external instance was disabled by another client; enable it in Nacos if it should serve", "record", record, "instance", s.Instance.Address())
			t.isDisabledExternally = true
			return disabledExternallyText
		}
		if t.wasRepaired {
			return "overridden"
		}
	}
	return g.write(ctx, record, s.Edit, t)
}

const disabledExternallyText = "disabled by another client:"

// setDisableDeferred stores whether disabling an instance is deferred, and returns that value.
func (g *Guard) setDisableDeferred(key string, held bool) bool {
	if held && !g.deferredDisables[key] {
		g.log.Error("bluegreen: an external instance stays enabled: the other colour has no live instance", "service", g.id.Service, "color", g.id.Color, "instance", key)
	}
	g.deferredDisables[key] = held
	return held
}

func (g *Guard) write(ctx context.Context, record string, e Edit, before *instanceEdit) (open string) {
	g.mu.Lock()
	g.writeCount++
	g.mu.Unlock()
	key := record + " " + e.Address()
	if err := g.registry.Edit(ctx, g.cfg.Group, record, e); err != nil {
		g.log.Warn("bluegreen: cannot edit an external instance", "record", record, "instance", e.Address(), "error", err)
		delete(g.edits, key)
		return "edit failed"
	}
	t := &instanceEdit{sentEdit: e, editedAt: time.Now()}
	if before != nil {
		t.wasRepaired = before.sentEdit.equal(e)
		t.isDisabledExternally = before.isDisabledExternally && !e.Enabled
	}
	g.edits[key] = t
	if g.cfg.Edited != nil {
		g.cfg.Edited(record, e)
	}
	return "pending"
}
