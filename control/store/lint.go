package store

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func sortProcesses(p []Process) []Process {
	slices.SortFunc(p, func(a, b Process) int {
		return strings.Compare(a.Service+"/"+a.Color.String()+"/"+a.Host+a.Boot, b.Service+"/"+b.Color.String()+"/"+b.Host+b.Boot)
	})
	return p
}

// Severity is the severity of a [Finding].
type Severity string

// Severities of findings.
const (
	Problem Severity = "problem" // must be repaired
	Notice  Severity = "notice"  // for information; may disappear by itself
)

// Finding is a problem in the documents or processes.
type Finding struct {
	Severity Severity `json:"severity"`
	Where    string   `json:"where"` // a document, or a process
	Text     string   `json:"text"`
	Mend     string   `json:"mend,omitempty"` // how to repair it
}

// String returns the finding on one line.
func (f Finding) String() string {
	text := fmt.Sprintf("%s: %s: %s", f.Severity, f.Where, f.Text)
	if f.Mend != "" {
		text += " (" + f.Mend + ")"
	}
	return text
}

// LintDocument validates the text of a channel's document with the rules for a publish. It needs
// no backend.
func LintDocument(text string) []Finding {
	if _, err := sdk.ReviewChannel(text, time.Now()); err != nil {
		return []Finding{{Severity: Problem, Where: "document", Text: err.Error()}}
	}
	return nil
}

// Lint checks all documents and process reports. It finds documents that cannot be read,
// differences between the index and the documents, claims without a channel, services in two
// channels, processes that lag behind, and drained colours that have started work.
// It also finds documents that the backend has lost.
func (s *Store) Lint(ctx context.Context) ([]Finding, error) {
	findings, err := s.lintStored(ctx)
	if err != nil {
		return nil, err
	}
	return append(s.lintLost(ctx), findings...), nil
}

func (s *Store) lintStored(ctx context.Context) ([]Finding, error) {
	ixText, err := s.documents().Load(ctx, sdk.IndexDataID)
	if err != nil {
		return nil, fmt.Errorf("index: %w", err)
	}
	if ixText == "" {
		return []Finding{{Notice, sdk.IndexDataID, "there is no index", "channel create makes one"}}, nil
	}
	ix, err := sdk.ParseIndexStrict(ixText)
	if err != nil {
		return []Finding{{Problem, sdk.IndexDataID, err.Error(), ""}}, nil
	}
	var findings []Finding
	docs := map[string]Doc{}
	for _, name := range sortedKeys(ix.Channels) {
		doc, found, err := s.lintChannel(ctx, name, ix.Channels[name])
		if err != nil {
			return nil, err
		}
		findings = append(findings, found...)
		if doc.Channel != nil {
			doc.Index = ix.Revision
			docs[name] = doc
		}
	}
	findings = append(findings, lintOwners(ix, docs)...)
	reports, err := s.backend.Agents(ctx)
	if err != nil {
		findings = append(findings, Finding{Problem, "agents", err.Error(), ""})
	} else {
		findings = append(findings, lintServices(docs, reports)...)
	}
	for _, name := range sortedKeys(docs) {
		found, err := s.lintAgents(ctx, docs[name], reports)
		if err != nil {
			return nil, err
		}
		findings = slices.Concat(findings, found, s.lintHooks(ctx, docs[name].Channel))
	}
	return append(findings, lintProblems(reports)...), nil
}

func (s *Store) lintChannel(ctx context.Context, name string, indexed int64) (Doc, []Finding, error) {
	where := sdk.ChannelDataID(name)
	text, err := s.documents().Load(ctx, where)
	if err != nil {
		return Doc{}, nil, fmt.Errorf("%s: %w", where, err)
	}
	if text == "" {
		return Doc{}, []Finding{{Problem, where, "the index names it, but it is gone", "bluegreen repair " + name}}, nil
	}
	var findings []Finding
	if _, err := sdk.ParseChannelStrict(text); err != nil {
		findings = append(findings, Finding{Problem, where, err.Error(), "bluegreen repair " + name})
	}
	ch, err := sdk.ParseChannel(text)
	if err != nil {
		return Doc{}, findings, nil
	}
	if ch.Name != name {
		return Doc{}, append(findings, Finding{Problem, where, fmt.Sprintf("names channel %q", ch.Name), ""}), nil
	}
	findings = append(findings, s.lintRules(ctx, where, text)...)
	if ch.Revision != indexed {
		findings = append(findings, Finding{Problem, where, fmt.Sprintf("is at revision %d, the index says %d", ch.Revision, indexed), "bluegreen repair " + name})
	}
	entries, err := s.History(ctx, name)
	if err != nil {
		findings = append(findings, Finding{Notice, HistoryPrefix + name, err.Error(), ""})
	}
	if n := len(entries); n > 0 && entries[n-1].Document != text {
		findings = append(findings, Finding{Problem, where,
			fmt.Sprintf("is not the document of the history's revision %d by %s: edited elsewhere or restored", entries[n-1].Revision, entries[n-1].By),
			"check it, then run bluegreen repair " + name})
	}
	return Doc{Channel: ch, Text: text, Hash: sdk.DocumentHash(text)}, findings, nil
}

func lintOwners(ix *sdk.Index, docs map[string]Doc) []Finding {
	var findings []Finding
	active, idle := map[string][]string{}, map[string][]string{}
	for _, name := range sortedKeys(docs) {
		for _, svc := range docs[name].Services {
			if docs[name].IsActive() {
				active[svc] = append(active[svc], name)
				if ix.Owners[svc] != name {
					findings = append(findings, Finding{Problem, sdk.IndexDataID, fmt.Sprintf("service %s is in active channel %s, which has not claimed it", svc, name), "bluegreen repair " + name})
				}
			} else {
				idle[svc] = append(idle[svc], name)
			}
		}
	}
	for _, svc := range sortedKeys(active) {
		if len(active[svc]) > 1 {
			findings = append(findings, Finding{Problem, svc, "is in active channels " + strings.Join(active[svc], " and "), "finish one of them"})
		}
	}
	for _, svc := range sortedKeys(idle) {
		if all := append(idle[svc], active[svc]...); len(all) > 1 {
			f := Finding{Notice, svc, "is listed by channels " + strings.Join(all, " and ") + "; only one of them can be active", ""}
			if len(active[svc]) > 0 {
				f.Mend = "channel " + active[svc][0] + " is active now: wait for its release with apply --wait 1h, or take the service out of one channel"
			}
			findings = append(findings, f)
		}
	}
	for _, svc := range sortedKeys(ix.Owners) {
		doc, there := docs[ix.Owners[svc]]
		if !there || !doc.IsActive() || !doc.Has(svc) {
			findings = append(findings, Finding{Notice, sdk.IndexDataID,
				fmt.Sprintf("service %s is claimed by channel %s, which is not active with it", svc, ix.Owners[svc]), "bluegreen finish or activate " + ix.Owners[svc]})
		}
	}
	return findings
}

// lintServices lists the services of idle channels that lack processes of a colour or of both. It skips
// active channels, because lintAgents lists their blockers.
func lintServices(docs map[string]Doc, reports []sdk.Report) (findings []Finding) {
	for _, name := range sortedKeys(docs) {
		if doc := docs[name]; !doc.IsActive() {
			for _, line := range fleet.DescribeSilentServices(doc.Channel, reports) {
				findings = append(findings, Finding{Notice, "channel " + name, line, "if a name is wrong: bluegreen channel set " + name + " --services …"})
			}
			for _, id := range fleet.AbsentColors(doc.Channel, reports) {
				findings = append(findings, Finding{Notice, "channel " + name,
					fmt.Sprintf("service %s has no %s process: a release cannot begin, because nothing would serve while %s is drained", id.Service, id.Color, id.Color.Other()),
					fmt.Sprintf("start one with BLUE_GREEN_COLOR=%s, or take %s out of the channel", id.Color, id.Service)})
			}
		}
	}
	return findings
}

func (s *Store) lintAgents(ctx context.Context, doc Doc, reports []sdk.Report) ([]Finding, error) {
	findings := s.lintDifferences(doc.Channel, reports)
	r := roster.New()
	r.Observe(time.Now(), reports)
	if doc.IsActive() {
		findings = append(findings, s.lintFaults(r, doc.Channel)...)
		for _, h := range publicBlockers(r.Unconverged(doc.followed(), s.need)) {
			severity := Notice
			if h.Kind == Differs {
				severity = Problem
			}
			findings = append(findings, Finding{severity, "channel " + doc.Name, h.String(), ""})
		}
	}
	for _, c := range sdk.Colors {
		cert, err := s.checkCertificate(ctx, doc, c, reports)
		if cert != nil && cert.Revoked != nil {
			findings = append(findings, Finding{Problem, "channel " + doc.Name, fmt.Sprintf("%s is out, but has started work: %s", c, summarizeBlockers(cert.Revoked.Why)), "do not restart it; bluegreen wait --drained measures again"})
		} else if err != nil {
			return nil, err
		}
	}
	return findings, nil
}

func lintProblems(reports []sdk.Report) []Finding {
	var findings []Finding
	for i := range reports {
		id := reports[i].Identity
		where := fmt.Sprintf("%s/%s %s:%d", id.Service, id.Color, id.Host, id.PID)
		for _, p := range reports[i].Problems {
			findings = append(findings, Finding{Problem, where, p, ""})
		}
		if o := reports[i].Origin; o != sdk.FromSource {
			findings = append(findings, Finding{Problem, where, "follows rules from " + o.String(), "it cannot read the rules"})
		}
	}
	return findings
}
