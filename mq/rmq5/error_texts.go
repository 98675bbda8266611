package rmq5

import "github.com/bluegreen-go/bluegreen/internal/message"

var textRouteUnread = message.Declare("broker.route", "failed to get the route of topic %s: %w")
