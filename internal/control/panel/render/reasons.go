package render

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reasonTexts has the text for each reason of a routing decision. A key that ends with a colon precedes a name.
var reasonTexts = map[sdk.Reason]message.Format{
	sdk.Carried:   message.Declare("decision.carried", "carried"),
	sdk.Arrived:   message.Declare("decision.arrived", "arrived"),
	sdk.OwnColor:  message.Declare("decision.self", "self"),
	sdk.ByKey:     message.Declare("decision.key", "key"),
	sdk.ByVisitor: message.Declare("decision.visitor", "visitor"),
	sdk.ByShare:   message.Declare("decision.share", "share"),
	sdk.Braked:    message.Declare("decision.brake", "brake"),
	sdk.Late:      message.Declare("decision.late", "late"),
	sdk.Corrected: message.Declare("decision.corrected", "corrected"),
	sdk.Empty:     message.Declare("decision.empty", "empty"),
	sdk.ByPass:    message.Declare("decision.pass", "pass"),
	"entry:":      message.Declare("decision.entry", "entry:%s"),
	"chance:":     message.Declare("decision.chance", "chance:%s"),
	"ring:":       message.Declare("decision.ring", "ring:%s"),
}

// describeReason returns the reason of a routing decision as a message.
func describeReason(reason sdk.Reason) message.Message {
	kind, name, hasName := strings.Cut(string(reason), ":")
	if text, isKnown := reasonTexts[sdk.Reason(kind+":")]; isKnown && hasName {
		return text.New(name)
	}
	if text, isKnown := reasonTexts[reason]; isKnown {
		return text.New()
	}
	return message.Text(string(reason))
}
