package readme

import (
	"net/http"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
)

// HTTPService registers an HTTP service that calls two others.
func HTTPService(server *http.Server, use func(*http.Client)) error {
	// snippet: http service
	app := bluegreen.MustStart("order")
	use(&http.Client{Transport: bghttp.Transport(app, nil, "stock", "payment")}) // for http://stock/…
	return bghttp.ListenAndServe(app, server)                                    // in place of server.ListenAndServe()
	// end snippet
}
