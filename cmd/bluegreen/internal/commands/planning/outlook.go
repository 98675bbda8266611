package planning

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// printOutlook says whether apply would begin, and what keeps it from that.
func printOutlook(out *printer.Printer, result previewResult) {
	apply := result.Apply
	switch {
	case apply == nil:
		out.Printf("it is unknown whether apply would begin; this preview uses only the file, not the running processes: %s\n\n", result.OfflineReason)
		return
	case apply.Awaits != "":
		out.Printf("apply would wait until release %s has rolled back, and check this plan then\n\n", status.OneLine(apply.Awaits))
		return
	case apply.Instead != "":
		out.Printf("apply would begin no release: %s\n\n", status.OneLine(apply.Instead))
		return
	}
	command := "apply"
	if apply.Replaces != "" {
		command = "apply --replace"
		out.Printf("this plan replaces the unfinished release %s, so apply needs --replace\n", status.OneLine(apply.Replaces))
	}
	if len(apply.Refusals)+len(apply.Waits) == 0 {
		out.Printf("%s would begin\n", command)
	}
	printObstacles(out, command+" would refuse this plan", apply.Refusals)
	printObstacles(out, command+" would wait before it changes anything, and fail at the time limit", apply.Waits)
	for _, line := range apply.Unknown {
		out.Printf("  unknown: %s\n", line)
	}
	out.Printf("\n")
}

func printObstacles(out *printer.Printer, heading string, all []release.Obstacle) {
	if len(all) > 0 {
		out.Printf("%s\n", heading)
	}
	for _, o := range all {
		if o.Code == "" {
			o.Text += " [" + status.RefusalCode + "]"
		}
		out.Printf("  ! %s\n", status.OneLine(o.Text))
	}
}

// risksOfRefusals returns the refusals that are no findings of a check, for programs that read only the risks.
func risksOfRefusals(apply *release.BeginPreview) (risks []preview.Risk) {
	for _, o := range apply.Refusals {
		if o.Code == "" {
			risks = append(risks, preview.Risk{Field: "release", Text: message.Text(refusalPrefix + o.Text), Code: status.RefusalCode})
		}
	}
	return risks
}

const refusalPrefix = "apply refuses this plan: "

// isInOutlook reports whether [printOutlook] has printed a risk.
func isInOutlook(apply *release.BeginPreview, risk preview.Risk) bool {
	if apply != nil && apply.Replaces+apply.Awaits != "" && risk.Code == "release-in-progress" {
		return true
	}
	return apply != nil && slices.ContainsFunc(slices.Concat(apply.Refusals, apply.Waits), func(o release.Obstacle) bool {
		return o.Code != "" && o.Code == risk.Code || risk.Text.String() == refusalPrefix+o.Text
	})
}
