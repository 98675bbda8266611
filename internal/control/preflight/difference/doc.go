// Package difference compares what the code of the two colours has: services, interfaces, methods,
// subscriptions and jobs. All steps of a release, and all displays, use this one comparison. Its
// functions are pure.
package difference
