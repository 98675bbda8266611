package rpc

import (
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
)

// callAttributeKey is the invocation attribute that holds the call. The interceptor sets it; the router
// and the client filter read it.
const callAttributeKey = "bluegreen.call"

func callOf(inv base.Invocation) *route.Call {
	v, ok := inv.GetAttribute(callAttributeKey)
	if !ok {
		return nil
	}
	c, _ := v.(*route.Call)
	return c
}

// emptyColorError returns the error of a call that was refused because of whenEmpty: fail, or nil.
func emptyColorError(c *route.Call) error {
	d, service := c.Decided()
	if !d.Refused {
		return nil
	}
	return &EmptyColorError{Service: service, Channel: d.Channel, Color: d.From, Revision: d.Revision}
}
