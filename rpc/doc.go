// Package rpc is for services: it is the adapter for dubbo-go 3.3.2. It keeps the process's calls
// on one colour, and makes its registrations follow the rules. A service imports it with a blank
// name and calls bluegreen.Start, as in the example. A program that needs more settings passes
// bluegreen.WithoutAdapters to Start, and then calls [Install] with the tracer of the App.
//
// Install uses dubbo-go's extension points to set up:
//
//   - a cluster interceptor, which finds or creates the trail of the request,
//   - a router, which selects the instances of the decided colour before load balancing, so that the
//     share is exact with every load balancer,
//   - a client filter, which writes the decisions into the attachments, and a provider filter, which
//     reads them before all other filters and counts the result after them,
//   - the naming client that dubbo-go registers with (package registry).
//
// Install also turns off dubbo-go's own signal handler: [sdk.Client.Shutdown] stops the process in
// the right order.
//
// The workarounds for defects of dubbo-go are in rpc/internal/workaround, one file for each defect.
// Those that are a few lines within other code remain here:
//
//   - the limit for replies that never arrive (replyTimeout),
//   - the mark of instances whose record names no application (noApplicationMetadataKey),
//   - groups whose list has become empty (Route of colorRouter),
//   - the brackets of IPv6 addresses (config of [Registry]),
//   - the warning about provided-by (checkReference).
//
// In addition to exported functions, the package relies on these details of v3.3.2. Each has a test
// that fails when the detail changes:
//
//   - the names of cluster strategies and load balancers (TestStrategiesAreKnown),
//   - the work of the router chain apart from calling its routers (TestShortcutNeedsAllRouters),
//   - the type of the callback of asynchronous calls (TestAsyncCallIsInFlightUntilItsReply),
//   - the name under which Nacos clients are pooled (TestDrainedProcessFromInstanceAPIRegistersDisabled,
//     TestDrainedProcessFromConfigFileRegistersDisabled; [Installed.Verify] at run time).
//
// dubbo-go keeps its extensions in global maps. It therefore belongs to one App at a time, which must
// start before dubbo.NewInstance, NewServer or NewClient. The log and `bluegreen lint` name a reference
// from before that.
package rpc

// Files: interceptor.go finds the decisions of a call, router.go selects the instances, and filter.go sends the
// decisions. provider.go and result.go count the result that the caller gets. ownership.go and uninstall.go pass dubbo-go
// from one App to the next.
