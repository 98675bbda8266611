package auth

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textNoRAMCredentials = message.Declare("nacos.ram", "the credentials of Alibaba Cloud RAM have not arrived")
	textLoginRefused     = message.Declare("nacos.login-refused", "%w (%v)")
	textLoginFailed      = message.Declare("nacos.login", "login of user %q at %s failed: %w")
)
