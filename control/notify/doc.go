// Package notify sends the events of a release to HTTP servers. Each event is a POST request with
// JSON to each URL in the plan.
//
// It never delays or fails a release. [Sender.Send] puts the message into a queue and returns. One
// goroutine per URL sends the messages in order, and retries where that may help. A message that
// still cannot be sent is reported and dropped.
//
// A receiver can get a message twice after a runner has died. Both have the same ID. If a secret is
// configured, requests have the headers Bluegreen-Timestamp and Bluegreen-Signature, which [Verify]
// checks.
package notify
