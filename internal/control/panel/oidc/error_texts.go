package oidc

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textExpired    = message.Declare("sign-in.expired.v2", "%w: the sign-in has expired or was started in another browser")
	textRefusedBy  = message.Declare("sign-in.refused-by.v2", "%w by %s: %s")
	textOtherToken = message.Declare("sign-in.other-token.v2", "%w: the token belongs to another sign-in")
	textNoClaims   = message.Declare("sign-in.no-claims.v2", "%w: the token has no role, and the request to %v for more claims failed: %w")
	textOtherUser  = message.Declare("sign-in.other-user", "the UserInfo endpoint returned a different user")
)
