package access

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/alerts"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

const (
	maxFormSize = 64 << 10 // bytes
	// maxPlanFormSize has room for the largest plan. A browser sends up to six bytes for each of its bytes.
	maxPlanFormSize = 2 << 20
	formReadTimeout = 10 * time.Second // for receiving a form
)

// maxBodySize returns the limit of a request's body, in bytes.
func maxBodySize(r *http.Request) int64 {
	switch {
	case r.URL.Path == alerts.Path:
		return alerts.MaxMessageSize
	case strings.HasSuffix(r.URL.Path, "/begin"):
		return maxPlanFormSize
	}
	return maxFormSize
}

// parseForm reads the form of a request. If that fails, it writes an error page and returns false:
// a handler would see empty fields.
func (c *Control) parseForm(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodPost || r.URL.Path == alerts.Path {
		return true
	}
	err := r.ParseForm()
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		c.writer.ShowErrorDetails(w, r, http.StatusRequestEntityTooLarge, pages.Failure{Text: "error.large", Cause: textFormTooLarge.NewError(value.Size(large.Limit))})
	} else if err != nil {
		c.writer.ShowErrorDetails(w, r, http.StatusBadRequest, pages.Failure{Text: "error.form", Cause: err})
	}
	return err == nil
}
