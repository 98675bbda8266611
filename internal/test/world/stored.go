package world

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Stored is what an earlier version of bluegreen has left: documents in Nacos, and processes that still run.
type Stored struct {
	At time.Time
	// Rules has the documents in the group of the rules, and ConfigCopies those next to the configuration document.
	Rules, ConfigCopies map[string]string
	Processes           []StoredProcess
}

// StoredProcess is a process that the documents name. It is the only one of its service and colour.
type StoredProcess struct {
	Service, Version, Boot string
	Color                  sdk.Color
}

// Site is a world without users, events and judge. The test itself runs the commands.
type Site struct{ world *world }

// RunStored calls f with a world that begins with the stored state, at its time. Calls must not overlap.
func RunStored(t *testing.T, stored Stored, f func(*testing.T, Site)) {
	t.Helper()
	s := defaultStory()
	s.Work = []string{"config"}
	runInBubble(t, &world{Story: s}, 1, func(t *testing.T, w *world) {
		time.Sleep(time.Until(stored.At))
		end := w.begin()
		defer end()
		defer func() {
			if t.Failed() {
				withLock(&w.journal.mu, func() { t.Log(w.journal.text.String()) })
			}
		}()
		withLock(&w.nacos.mu, func() {
			for _, id := range sortedKeys(stored.Rules) {
				w.nacos.store(key{sdk.Group, id}, stored.Rules[id])
			}
			for _, id := range sortedKeys(stored.ConfigCopies) {
				w.nacos.store(key{configKey.group, id}, stored.ConfigCopies[id])
			}
		})
		time.Sleep(time.Second) // until they are readable
		w.fleet.templates = map[group]string{}
		for _, p := range stored.Processes {
			g := group{p.Service, p.Color}
			withLock(&w.fleet.mu, func() { w.fleet.templates[g] = p.Version })
			w.addHost(g).nextBoot.Store(&p.Boot)
		}
		time.Sleep(bootTime)
		f(t, Site{w})
	})
}

// NacosAddress returns the address for one command.
func (s Site) NacosAddress() string { return s.world.nacos.newLink("").address() }

// Documents returns the documents of Nacos by their IDs, except the original configuration document.
func (s Site) Documents() map[string]string {
	all := map[string]string{}
	withLock(&s.world.nacos.mu, func() {
		for k, content := range s.world.nacos.stored {
			if k != configKey && content != "" {
				all[k.name] = content
			}
		}
	})
	return all
}

// LoseDocuments deletes all that [Site.Documents] returns. The processes get no push.
func (s Site) LoseDocuments() {
	server := &s.world.nacos
	withLock(&server.mu, func() {
		maps.DeleteFunc(server.stored, func(k key, _ string) bool { return k != configKey })
		server.cached = maps.Clone(server.stored)
	})
}

// Deploy restarts the services of a colour with a version, as an operator does in a manual deployment.
func (s Site) Deploy(color sdk.Color, version string) {
	for _, service := range s.world.services() {
		awaitExits(s.world.ctx, s.world.install(group{service, color}, version, nil))
	}
}

// Versions returns the versions of code and configuration that the coloured processes have, sorted. A process that
// does not serve has the version "".
func (s Site) Versions() (versions []string) {
	for _, h := range s.world.fleet.find("") {
		switch p := h.process.Load(); {
		case h.color == sdk.Neutral:
		case p.isServing():
			versions = append(versions, p.code())
		default:
			versions = append(versions, "")
		}
	}
	slices.Sort(versions)
	return slices.Compact(versions)
}
