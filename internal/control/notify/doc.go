// Package notify sends the events of a release to HTTP servers and to the robots
// of DingTalk, Feishu, WeCom and Slack. Each event is a POST request to each receiver in the plan.
//
// It never delays or fails a release. [Sender.Send] puts the message into a queue and returns. One
// goroutine per URL sends the messages in order, and retries where that may help. A message that
// still cannot be sent is reported and dropped.
//
// A receiver can get a message twice after a runner has died. Both have the same ID. If a secret is
// configured, requests to HTTP servers have the headers Bluegreen-Timestamp and Bluegreen-Signature,
// which [Verify] checks. Requests to robots have the signature that their service defines.
package notify
