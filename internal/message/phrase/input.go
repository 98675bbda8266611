package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// values matches the errors for values that an operator has typed.
var values = []message.Format{}

// documents matches the errors for a plan or another YAML document.
var documents = []message.Format{}

// signIn matches the errors of a sign-in through an identity provider.
var signIn = []message.Format{}

// prefixes matches the subjects with which errors begin.
var prefixes = []message.Format{
	message.AboutChannel,
	message.AboutRelease,
	message.AboutPlan,
	message.AboutIndex,
	message.AboutAgents,
	message.AboutGate,
	message.AboutDocument,
	message.AboutLine,
	message.About,
}
