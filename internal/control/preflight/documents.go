package preflight

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textLostRevision   = message.Declare("risk.lost-revision", "processes follow a revision that Nacos has lost: %s")
	remedyLostRevision = message.Declare("remedy.lost-revision", "run bluegreen restore with the last backup; if there is no backup, run bluegreen repair CHANNEL to recover the rules from the running processes")
	textClaimedService = message.Declare("risk.service-in-other-release", "service %s is claimed by channel %s")
	remedyWaitForClaim = message.Declare("remedy.wait-or-remove-service", "wait until its release is over, as apply --wait 1h does")
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func repair(channel string) message.Message { return textf("bluegreen repair %s", channel) }

func findLostRevisions(s *Snapshot) (all []Finding) {
	for _, id := range sortedKeys(s.Lost) {
		all = append(all, Finding{Subject: id, Text: textLostRevision.New(s.Lost[id]), Remedy: remedyLostRevision.New()})
	}
	return all
}

func findLackingAbilities(s *Snapshot) []Finding { return findingPerLine("Nacos", s.LackingAbilities) }

func findForbiddenAdminAPI(s *Snapshot) []Finding {
	return findingPerLine("Nacos", s.ForbiddenAdminAPI)
}

func findingPerLine(subject string, err error) (all []Finding) {
	if err == nil {
		return nil
	}
	for line := range strings.SplitSeq(err.Error(), "\n") {
		all = append(all, Finding{Subject: subject, Text: message.Text(line)})
	}
	return all
}

func findMissingIndex(s *Snapshot) []Finding {
	if s.IndexText == nil || *s.IndexText != "" {
		return nil
	}
	return []Finding{{Subject: catalog.Index, Text: textf("there is no index"), Remedy: textf("run bluegreen channel create")}}
}

func findInvalidDocuments(s *Snapshot) (all []Finding) {
	if s.IndexText != nil && *s.IndexText != "" {
		if _, err := sdk.ParseIndex(*s.IndexText); err != nil {
			all = append(all, Finding{Subject: catalog.Index, Text: message.OfError(err)})
		}
	}
	for _, d := range s.Documents {
		id := sdk.ChannelDataID(d.Name)
		if d.Text == "" && d.ReadError != nil {
			continue
		}
		if d.Text == "" {
			all = append(all, Finding{Subject: id, Text: textf("the index lists this channel, but its document is gone"), Remedy: repair(d.Name)})
			continue
		}
		if ch, err := sdk.ParseChannel(d.Text); err != nil {
			all = append(all, Finding{Subject: id, Text: message.OfError(err), Remedy: repair(d.Name)})
		} else if ch.Name != d.Name {
			all = append(all, Finding{Subject: id, Text: textf("the document contains the wrong channel name %q", ch.Name)})
		}
	}
	return all
}

func findUnknownFields(s *Snapshot) (all []Finding) {
	add := func(id string, names []string) {
		if len(names) > 0 {
			all = append(all, Finding{Subject: id, Text: textf("this version ignores the fields %s", strings.Join(names, ", ")), Remedy: textf("upgrade this command, or correct the names in Nacos")})
		}
	}
	if s.Index != nil {
		add(catalog.Index, s.Index.UnknownFields())
	}
	for _, c := range s.Channels {
		add(sdk.ChannelDataID(c.Name), c.UnknownFields())
	}
	return all
}

// documentOf returns the stored form of a channel. ok is false if it was not read.
func (s *Snapshot) documentOf(c *Channel) (d Document, ok bool) {
	i := slices.IndexFunc(s.Documents, func(d Document) bool { return d.Name == c.Name })
	if i < 0 {
		return d, false
	}
	return s.Documents[i], true
}

// findUnfitRules finds rules that are valid but cannot be intended, and lists that do not exist.
func findUnfitRules(s *Snapshot, c *Channel) (all []Finding) {
	d, _ := s.documentOf(c)
	ch, err := sdk.ReviewChannel(d.Text, s.Now)
	for _, err := range []error{err, d.ListError} {
		if ch != nil && err != nil { // without ch, the document is invalid
			all = append(all, Finding{Subject: sdk.ChannelDataID(c.Name), Text: message.OfError(err), Remedy: textf("bluegreen gray set %s FILE", c.Name)})
		}
	}
	return all
}

func findEditedDocument(s *Snapshot, c *Channel) (all []Finding) {
	d, isRead := s.documentOf(c)
	id := sdk.ChannelDataID(c.Name)
	if isRead && c.Revision != d.IndexedRevision {
		all = append(all, Finding{Subject: id, Text: textf("the document has revision %d, but the index lists revision %d", c.Revision, d.IndexedRevision), Remedy: repair(c.Name)})
	}
	if d.LastRevision > 0 && d.LastText != d.Text {
		all = append(all, Finding{
			Subject: id, Remedy: textf("check the document, then run %s", repair(c.Name)),
			Text: textf("the document differs from revision %d by %s in the history: it was edited with another tool or restored from a backup", d.LastRevision, d.LastAuthor),
		})
	}
	return all
}

func findUnreadDocuments(s *Snapshot) (all []Finding) {
	add := func(subject, part string, err error) {
		if err != nil {
			all = append(all, Finding{Subject: subject, Text: textf("%s not checked: %v", part, err)})
		}
	}
	add("registry", "the instances were", s.RegistryError)
	for _, d := range s.Documents {
		add(sdk.ChannelDataID(d.Name), "the channel was", d.ReadError)
		add(catalog.History+d.Name, "the history was", d.HistoryError)
	}
	for _, c := range s.Channels {
		add(sdk.ChannelDataID(c.Name), "the rules for Java were", c.JavaRulesError)
	}
	return all
}

// activeChannelsByService returns the names of the active channels that list each service.
func (s *Snapshot) activeChannelsByService() map[string][]string {
	names := map[string][]string{}
	for _, c := range s.Channels {
		for _, service := range c.Services {
			if c.IsActive() {
				names[service] = append(names[service], c.Name)
			}
		}
	}
	return names
}

func findMissingClaims(s *Snapshot) (all []Finding) {
	active := s.activeChannelsByService()
	for _, service := range sortedKeys(active) {
		for _, name := range active[service] {
			if s.Index != nil && s.Index.Owners[service] != name {
				text := textf("service %s is in active channel %s, but the index does not list that channel as its owner", service, name)
				all = append(all, Finding{Subject: catalog.Index, Text: text, Remedy: repair(name)})
			}
		}
		if len(active[service]) > 1 {
			text := textf("the service is in active channels %s", strings.Join(active[service], " and "))
			all = append(all, Finding{Subject: service, Text: text, Remedy: textf("finish the release in one of these channels")})
		}
	}
	return all
}

func findStaleClaims(s *Snapshot) (all []Finding) {
	if s.Index == nil {
		return nil
	}
	active := s.activeChannelsByService()
	for _, service := range sortedKeys(s.Index.Owners) {
		if owner := s.Index.Owners[service]; !slices.Contains(active[service], owner) && !s.isUnread(owner) {
			all = append(all, Finding{
				Subject: catalog.Index, Remedy: textf("run bluegreen finish or bluegreen activate for channel %s", owner),
				Text: textf("service %s is claimed by channel %s, but that channel has no active release with this service", service, owner),
			})
		}
	}
	return all
}

// findClaimedServices names one service for each channel in the way, because a joint channel may share dozens with it.
func findClaimedServices(s *Snapshot, c *Channel) (all []Finding) {
	if s.Index == nil {
		return nil
	}
	isNamed := map[string]bool{"": true, c.Name: true}
	for _, service := range c.allServices() {
		if owner := s.Index.Owners[service]; !isNamed[owner] {
			isNamed[owner] = true
			all = append(all, Finding{Field: "channel", Text: textClaimedService.New(service, owner), Remedy: remedyWaitForClaim.New()})
		}
	}
	return all
}

func findOutdatedProxy(_ *Snapshot, c *Channel) []Finding {
	if c.OutdatedProxy == nil {
		return nil
	}
	return []Finding{{Text: message.OfError(c.OutdatedProxy), Remedy: c.ProxyRemedy}}
}

// isUnread reports whether the state of a channel is unknown.
func (s *Snapshot) isUnread(channel string) bool {
	return slices.ContainsFunc(s.Documents, func(d Document) bool { return d.Name == channel && d.ReadError != nil })
}
