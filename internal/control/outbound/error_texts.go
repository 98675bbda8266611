package outbound

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textRedirect = message.Declare("query.redirect", "%w: status %d redirects it, possibly to a sign-in page; use the final URL, with valid credentials")
	textSignIn   = message.Declare("query.sign-in", "%w: the response is a sign-in page; check the credentials")
)
