package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Severity is the severity of a [Finding].
type Severity string

// Severities of findings.
const (
	SeverityProblem Severity = "problem" // must be repaired
	SeverityNotice  Severity = "notice"  // for information; may disappear by itself
)

// Finding is a problem in the documents or processes.
type Finding struct {
	Severity Severity `json:"severity"`
	Where    string   `json:"where"` // a document, or a process
	Text     string   `json:"text"`
	Mend     string   `json:"mend,omitempty"` // how to repair it
	Code     string   `json:"code,omitempty"` // of the check, see docs/troubleshooting.md; "" for the syntax of a file
}

// String returns the finding on one line.
func (f Finding) String() string {
	text := fmt.Sprintf("%s: %s: %s", f.Severity, f.Where, f.Text)
	if f.Mend != "" {
		text += " (" + f.Mend + ")"
	}
	if f.Code != "" {
		text += " [" + f.Code + "]"
	}
	return text
}

// LintDocument validates the text of a channel's document with the rules for a publish.
func LintDocument(text string) []Finding {
	if _, err := sdk.ReviewChannel(text, time.Now()); err != nil {
		return []Finding{{Severity: SeverityProblem, Where: "document", Text: err.Error()}}
	}
	return nil
}

// Lint checks all documents and process reports. It finds documents that cannot be read,
// differences between the index and the documents, claims without a channel, services in two
// channels, processes that lag behind, and drained colours that have started work.
// It also finds documents that the backend has lost, and all that would keep a release from beginning. It calls
// [Store.CheckAbilities]. If the deadline of ctx passes, or a document cannot be read, the findings name what is missing.
func (s *Store) Lint(ctx context.Context) (findings []Finding, err error) {
	snapshot, err := readEverything(ctx, s.Snapshot())
	if err != nil {
		return nil, err
	}
	for _, f := range preflight.Run(snapshot, preflight.Lint) {
		severity := SeverityNotice
		if f.Effect == preflight.Refuse {
			severity = SeverityProblem
		}
		findings = append(findings, Finding{severity, f.Subject, f.Text.String(), f.Remedy.String(), f.Code})
	}
	return findings, nil
}

// readEverything returns the snapshot of all channels.
func readEverything(ctx context.Context, s *Store) (*preflight.Snapshot, error) {
	all := &preflight.Snapshot{Now: time.Now(), CoversAllServices: true, Need: s.settings.RequiredProcesses, LackingAbilities: s.CheckAbilities(ctx)}
	if s.settings.AllowMixedVersions {
		all.Waivers = preflight.AllowsMixedVersions
	}
	if b, ok := s.originalBackend().(interface{ CheckAdminAPI(context.Context) error }); ok {
		all.ForbiddenAdminAPI = b.CheckAdminAPI(ctx)
	}
	all.Reports, all.Unreadable = s.Agents(ctx)
	all.LostContexts, all.Strays = fleet.LostContexts(all.Reports), s.findStrays(ctx, all.Reports)
	text, err := s.Documents().Load(ctx, catalog.Index)
	if err != nil {
		return nil, message.AboutIndex.NewError(err)
	}
	all.IndexText = &text
	if ix, err := sdk.ParseIndex(text); err == nil {
		all.Index = ix
		addChannels(ctx, s, all)
	}
	all.Lost, _ = findAllLostDocuments(ctx, s, all.Reports) // the other reads report the error
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, context.Cause(ctx)
	}
	if all.Unreadable == nil {
		all.Coverage = readCoverageOfAll(ctx, s, all.Channels, all.Reports)
	}
	return all, nil
}

// addChannels adds the document of each channel to the snapshot, and the channel itself if that is readable.
func addChannels(ctx context.Context, s *Store, all *preflight.Snapshot) {
	names := slices.Sorted(maps.Keys(all.Index.Channels))
	all.Documents = make([]preflight.Document, len(names))
	docs := make([]Doc, len(names))
	ForEachChannel(len(names), func(i int) { all.Documents[i], docs[i] = readDocument(ctx, s, all.Index, names[i]) })
	var services []string
	for _, doc := range docs {
		if doc.Channel == nil {
			continue
		}
		if services = append(services, doc.Services...); doc.Java != nil {
			services = append(services, doc.Java.Applications...)
		}
	}
	s, all.RegistryError = s.withInstancesOf(ctx, services)
	index, claimed := fleet.IndexReports(all.Reports, all.Index.Revision), slices.Collect(maps.Keys(all.Index.Owners))
	all.Channels = make([]*preflight.Channel, len(names))
	ForEachChannel(len(names), func(i int) {
		var reports []sdk.Report
		switch doc := docs[i]; {
		case doc.Channel == nil:
			return
		case doc.IsActive():
			reports = index.InScope(doc.Channel)
		default: // a claimed service may provide the same interface
			reports, _ = index.OfIdleChannel(doc.Channel, claimed...)
		}
		all.Channels[i], all.Documents[i].ReadError = readChannel(ctx, s, docs[i], reports, all.Unreadable)
	})
	all.Channels = slices.DeleteFunc(all.Channels, func(c *preflight.Channel) bool { return c == nil })
}

// readDocument reads the text of a channel with its history. The Doc is zero unless the text is valid.
func readDocument(ctx context.Context, s *Store, ix *sdk.Index, name string) (preflight.Document, Doc) {
	d := preflight.Document{Name: name, IndexedRevision: ix.Channels[name]}
	d.Text, d.ReadError = s.Documents().Load(ctx, sdk.ChannelDataID(name))
	if d.ReadError != nil {
		return d, Doc{}
	}
	doc, err := s.Document(ctx, name)
	if err != nil { // the check invalid-document describes the text
		return d, Doc{}
	}
	doc.Index = ix.Revision
	var entries []documents.Entry
	if entries, d.HistoryError = documents.LoadHistory(ctx, s.Documents().Load, name); len(entries) > 0 {
		last := entries[len(entries)-1]
		d.LastText, d.LastRevision, d.LastAuthor = last.Document, last.Revision, last.By
	}
	d.ListError = s.CheckLists(ctx, doc.Channel)
	return d, doc
}

func readChannel(ctx context.Context, s *Store, doc Doc, reports []sdk.Report, unreadable error) (*preflight.Channel, error) {
	c := &preflight.Channel{Channel: doc.Channel, Reports: reports, Roster: newRoster(reports), NewColor: doc.Gray(), Differences: listDifferences(s, doc.Channel, reports)}
	readRegistry(ctx, s, c)
	c.ReleasedMixed = findReleasedMixed(ctx, s, doc.Channel, reports)
	c.External, c.OldDubbo = readExternal(ctx, s, doc.Channel, reports, unreadable)
	if doc.IsActive() {
		c.Unconverged = c.Roster.ConvergenceBlockers(toFleetDocument(doc), s.settings.RequiredProcesses)
	}
	c.WrongJavaRules, c.JavaRulesError = s.wrongJavaRules(ctx, doc.Channel)
	if err := s.newHookRunner().Check(ctx, doc.Channel); errors.Is(err, ErrProxyOutdated) {
		c.OutdatedProxy, c.ProxyRemedy = err, warnProxy.New(doc.Name)
	}
	for _, color := range sdk.Colors {
		cert, err := checkCertificate(ctx, s, doc, color, reports)
		if cert != nil && cert.Revoked != nil {
			c.Revoked = c.Revoked.With(color, cert.Revoked.Why)
		} else if err != nil {
			return nil, err
		}
	}
	return c, nil
}
