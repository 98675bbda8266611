package web

import (
	"mime"
	"net/http"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// releases translates the results of the releases in place, and returns the list.
func (v *views) releases(all []run.Summary) []run.Summary {
	for i := range all {
		status, _, _ := strings.Cut(all[i].Result, " in ") // as in "running in its rollback"
		all[i].Result = v.say("status." + strings.ReplaceAll(status, " ", "-"))
	}
	return all
}

// downloadReport sends the report of a release as a Markdown file.
func (p *Panel) downloadReport(w http.ResponseWriter, r *http.Request) {
	rec, err := run.NewRunner(p.store).Find(r.Context(), r.PathValue("channel"), r.PathValue("release"))
	if err != nil {
		p.refuse(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "text/markdown; charset=utf-8")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": rec.Channel + "-" + rec.Release() + ".md"}))
	_, _ = w.Write([]byte(view.NewReport(rec).Markdown())) // the client may have disconnected
}
