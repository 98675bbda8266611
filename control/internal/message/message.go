// Package message has the type of the texts in the public packages of control. A documented field has it, so its
// import path is part of the promise.
package message

import "github.com/bluegreen-go/bluegreen/internal/message"

// Message is a text for operators. Its method String returns the English.
type Message struct{ message.Message }
