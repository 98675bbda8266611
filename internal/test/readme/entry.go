package readme

import (
	"net/http"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// EntryInChannel is a web front that is released with its services.
func EntryInChannel(app *bluegreen.App, server *http.Server) error {
	// snippet: entry-in-channel
	return bghttp.ListenAndServe(app, server, bghttp.AsEntry(),
		tracing.WithVisitorCookie(http.Cookie{}), bghttp.WithAssets("/assets/")) // these two are for browsers
	// end snippet
}
