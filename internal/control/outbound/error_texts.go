package outbound

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textRedirect = message.Declare("query.redirect.v2", "%w: status %d redirects it, possibly to a sign-in page; use the final URL, with valid credentials")
	textSignIn   = message.Declare("query.sign-in.v2", "%w: the response is a sign-in page; check the credentials")
)
