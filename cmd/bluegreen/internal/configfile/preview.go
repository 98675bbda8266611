package configfile

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

// Preview describes what a plan does to one document.
type Preview struct {
	release.ConfigPreview

	Keys Keys `json:"keys"`
}

// NewPreviews returns the previews of all documents of a plan.
func NewPreviews(ctx context.Context, releases *release.Runner, p *plan.Plan) (all []Preview, err error) {
	documents, err := releases.PreviewConfig(ctx, p)
	for _, d := range documents {
		all = append(all, Preview{d, Compare(d.Type, d.OldContent, d.NewContent)})
	}
	return all, err
}

// Write writes the preview as text.
func (p *Preview) Write(out io.Writer) {
	if p.Before == p.After && p.Refusal.IsZero() {
		fmt.Fprintf(out, "document %s already has this content\n\n", p.Name)
		return
	}
	fmt.Fprintf(out, "document %s\n", p.Name)
	line := func(label string, names ...string) {
		if text := strings.Join(names, ", "); text != "" {
			fmt.Fprintf(out, "  %-20s %s\n", label+":", status.OneLine(text))
		}
	}
	line("added keys", p.Keys.Added...)
	line("changed keys", p.Keys.Changed...)
	line("removed keys", p.Keys.Removed...)
	if p.Keys.AreUnknown {
		line("changed keys", "unknown; the old content has no keys as "+p.Type)
	} else if len(p.Keys.Added)+len(p.Keys.Changed)+len(p.Keys.Removed) == 0 {
		line("changed keys", "none; only the text differs")
	}
	line("reloaded by", p.Reload...)
	line("restarted", p.Restart...)
	line("at once at the end", append([]string{"all readers without bgconfig"}, p.AtEnd...)...)
	line("apply refuses it", p.Refusal.String())
	fmt.Fprintln(out)
}
