// Package differences releases new code that differs from the old code: in services, interfaces,
// subscriptions or jobs. Each case is aborted before and after promote, completed, rolled back and
// given up, under load. A ledger finds failed requests, lost messages, and work on a drained colour.
package differences
