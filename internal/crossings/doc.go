// Package crossings finds cross-colour calls in recorded traces: calls that went
// to another colour than their request was decided for.
//
// This package is frozen: it stays compatible and gets fixes, but no new features.
// It is an extra: no release needs it.
//
// [Read] reads spans from the OTLP JSON that the OpenTelemetry Collector and SDKs write. A
// [Checker] groups them by trace and checks each trace when no more of its spans are expected.
// The order of the spans does not matter, and spans may be missing. Memory use is limited: about
// 200 bytes per span, and 500,000 spans unless [WithWindow] changes that.
//
// Package receiver, a subpackage, does the same with live spans.
package crossings
