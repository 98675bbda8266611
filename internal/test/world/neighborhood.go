package world

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A neighbourhood is a system in which only order changes. The gateway calls front, and front calls order. order calls
// stock, and sends a message to the shared group of mail and one to the ordered group of books.

// The values of [Story.Neighbors]. The channel of order is always shop.
const (
	neighborsInside = "inside" // shop has all services
	neighborsLoose  = "loose"  // shop has only order, and the others have no channel
	neighborsApart  = "apart"  // each service has a channel of its own
)

const (
	changedService  = "order"
	callerService   = "front"
	calleeService   = "stock"
	sharedConsumer  = "mail"
	orderedConsumer = "books"

	maxCallees = 100
)

// neighborKinds lists the ways in which the new code of order harms a neighbour.
var neighborKinds = []string{kindBreaks, kindHides, kindFloods, kindTrips, kindKills, kindPoisons, kindJams}

const (
	kindBreaks  = "breaks"  // stock fails its calls
	kindHides   = "hides"   // the same, and order answers without stock
	kindFloods  = "floods"  // it calls stock many times for each request
	kindTrips   = "trips"   // a tenth of its calls crash stock
	kindKills   = "kills"   // each call crashes stock
	kindPoisons = "poisons" // mail cannot read its messages
	kindJams    = "jams"    // books cannot read its messages, so each one blocks a queue
)

// The values of [Story.Change].
const (
	changeOptional = "optional" // order also calls a flaky operation of stock, and answers without it
	changeJoins    = "joins"    // the same, but front has always called that operation
	changeRetry    = "retry"    // order repeats a failed call
	changeCache    = "cache"    // order answers most requests that are not hard without stock
)

// teamKinds lists the events that only a neighbourhood has.
var teamKinds = []string{"team-release", "team-bug"}

func (s *Story) hasNeighborhood() bool { return s.Neighbors != "" }

func (s *Story) validateNeighborhood() error {
	harmsNeighbor := func(e Event) bool {
		return e.Kind == "bad" && slices.Contains(neighborKinds, parseBadCode(e.Target).kind)
	}
	hasOtherTeam := slices.ContainsFunc(teamKinds, s.hasEvent)
	switch {
	case !s.hasNeighborhood() && (s.Change != "" || s.Hard > 0 || s.Callees > 0 || hasOtherTeam || slices.ContainsFunc(s.Events, harmsNeighbor)):
		return fmt.Errorf("story: change, hard, callees, the events %q and the bad code %q need the setting neighbors", teamKinds, neighborKinds)
	case !s.hasNeighborhood():
		return nil
	case s.Train > 0, s.Differs != "", s.Guarded != "", s.Feed != "", len(s.Work) > 0, s.Entry != entryOutside, s.Protocol != protocolHTTP:
		return errors.New("story: a neighbourhood cannot have train, differs, guarded, feed, work, entry=inside or protocol=grpc")
	case hasOtherTeam && s.Neighbors != neighborsApart:
		return fmt.Errorf("story: the events %q need neighbors=%s", teamKinds, neighborsApart)
	case s.Callees < 0, s.Callees > maxCallees, 2*s.Processes*len(s.neighborhoodServices()) > maxHosts:
		return fmt.Errorf("story: a neighbourhood has up to %d further callees, and at most %d hosts", maxCallees, maxHosts)
	}
	return errors.Join(
		checkOneOf("neighbors", s.Neighbors, []string{neighborsInside, neighborsLoose, neighborsApart}),
		checkOneOf("hard-for", s.HardFor, []string{calleeService, sharedConsumer}),
		checkOneOf("change", s.Change, []string{"", changeOptional, changeJoins, changeRetry, changeCache}))
}

// furtherCallees returns the services of [Story.Callees].
func (s *Story) furtherCallees() (names []string) {
	for i := range s.Callees {
		names = append(names, tailName(i+1))
	}
	return names
}

// neighborhoodServices ends with stock, which therefore has the database.
func (s *Story) neighborhoodServices() []string {
	return slices.Concat([]string{callerService, changedService, sharedConsumer, orderedConsumer}, s.furtherCallees(), []string{calleeService})
}

func (s *Story) calleesInNeighborhood(service string) []string {
	switch {
	case service == gateway:
		return []string{callerService}
	case service == callerService && s.Change == changeJoins:
		return []string{changedService, calleeService}
	case service == callerService:
		return []string{changedService}
	case service == changedService:
		return append(s.furtherCallees(), calleeService)
	}
	return nil
}

// teamChannel returns the channel that a neighbour has with neighbors=apart.
func teamChannel(service string) string { return "team-" + service }

// createChannels creates the channels of the story.
func (w *world) createChannels() {
	members := w.servicesOf(w.programOf(oldVersion))
	if w.Neighbors == neighborsLoose || w.Neighbors == neighborsApart {
		members = []string{changedService}
	}
	w.command("channel", "create", channelName, "--services", strings.Join(members, ","))
	if len(w.neighbors()) > 0 {
		w.command("channel", "create", otherChannel, "--services", foreignService)
	}
	for _, service := range w.services() {
		if w.Neighbors == neighborsApart && service != changedService {
			w.command("channel", "create", teamChannel(service), "--services", service)
		}
	}
}
