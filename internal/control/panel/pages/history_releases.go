package pages

import (
	"cmp"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

// releaseRow is a release in the history, with the columns of "bluegreen releases".
type releaseRow struct {
	record.Summary
	ResultText      string
	Took            time.Duration
	OmittedServices int
	ReportLink      string
}

// maxListedServices is the number of services in a row. The report has all.
const maxListedServices = 10

func newReleaseRows(v *render.Views, channel string, all []record.Summary) (rows []releaseRow) {
	for _, s := range all {
		row := releaseRow{
			Summary: s, ResultText: v.Text("status." + strings.ReplaceAll(cmp.Or(string(s.Status), s.Result), " ", "-")),
			OmittedServices: max(0, len(s.Services)-maxListedServices), ReportLink: render.ChannelPath(channel) + "/releases/" + url.PathEscape(s.Release),
		}
		row.Services = s.Services[:len(s.Services)-row.OmittedServices]
		if !s.Ended.IsZero() {
			row.Took = s.Ended.Sub(s.Began).Round(time.Second)
		}
		if !s.Began.IsZero() { // a name can repeat
			row.ReportLink += fmt.Sprint("?began=", s.Began.UnixNano())
		}
		rows = append(rows, row)
	}
	return rows
}

// DownloadReport sends the report of a release as a Markdown file. Without the parameter began, it takes the newest
// release with the name.
func (h *HistoryHandler) DownloadReport(w http.ResponseWriter, r *http.Request) {
	var began time.Time
	if text := r.FormValue("began"); text != "" {
		nanoseconds, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			h.Writer.ShowActionError(w, r, ErrBadInput)
			return
		}
		began = time.Unix(0, nanoseconds)
	}
	rec, err := release.NewRunner(h.Store).FindAttempt(r.Context(), r.PathValue("channel"), r.PathValue("release"), began)
	var earlier []*record.Record
	if err == nil {
		earlier, err = release.NewRunner(h.Store).EarlierAttempts(r.Context(), rec)
	}
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	report := status.ReadReport(r.Context(), h.Store, rec)
	report.AddAttempts(earlier)
	w.Header().Set("Content-Type", "text/markdown; charset=utf-8")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": rec.Channel + "-" + rec.Release() + ".md"}))
	_, _ = w.Write([]byte(report.Markdown())) //nolint:gosec // a download, not HTML; the client may have disconnected
}
