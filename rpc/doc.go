// Package rpc is for services: it is the adapter for dubbo-go 3.3.3. It keeps the process's calls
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
//   - the brackets of IPv6 addresses (config of [Registry]).
//
// In addition to exported functions, the package relies on these details of v3.3.3. Each has a test
// that fails when the detail changes:
//
//   - the names of cluster strategies and load balancers (TestStrategiesAreKnown),
//   - the work of the router chain apart from calling its routers (TestShortcutNeedsAllRouters),
//   - the type of the callback of asynchronous calls (TestAsyncCallIsInFlightUntilItsReply),
//   - the names under which Nacos clients are pooled (TestSDKOwnsEachNamingClient; [Installed.Verify] at run time).
//
// dubbo-go keeps its extensions in global maps. It therefore belongs to one App at a time, which must
// start before dubbo.NewInstance, NewServer or NewClient. The log and `bluegreen lint` name a reference
// from before that.
//
// # What the adapter replaces
//
// The adapter changes these global parts of dubbo-go. A local App changes none of them, and a test gets them back
// when its App stops.
//
//   - The protocol "registry" is wrapped to find the Nacos registries, and to check that they use the SDK's client.
//   - The pooled naming client of each registry is wrapped. It makes registrations follow the rules, and hides
//     outages.
//   - The protocol "filter" is replaced by a wrapper of the built-in one. It keeps a connection of the dubbo protocol
//     until its last reply, and restores tags.
//   - One cluster interceptor is added. It starts and ends a call, and repeats an unsent one.
//   - The nine built-in clusters are wrapped to skip routers that cannot change the result, unless
//     BLUE_GREEN_RPC_SHORTCUT is false.
//   - One router factory is added to select the colour. All others are wrapped to apply their rules within it.
//   - The load balancer "consistenthashing" is replaced by one that keeps a ring for each list of instances.
//   - The load balancer "bluegreen" is added. It is the same as "random" while no App has dubbo-go.
//   - One post-processor of the configuration adds the filters and the parameters "bg.*".
//   - Each reference gets a filter. It sends the colours of the request, and gives a late attempt its own reply.
//   - Each service gets a first and a last filter. They receive the colours, and count results. In a release, the
//     first one also encodes each protobuf reply to a caller without the SDK, to notice if triple refuses it.
//   - The health service gets a filter that answers checks with NOT_SERVING at the stop. Watches get that status
//     only at the end, or at once if the process cannot deregister.
//   - The mapping of interfaces to applications is wrapped to repeat lost writes and empty reads. A caller thus
//     finds the first provider of an interface within about 30 s.
//   - The metadata report for Nacos is wrapped to repeat writes during an outage. It delays the registration until
//     Nacos serves the metadata, and begins no new read for that after 3 s.
//   - info.IncludeKeys gets "bg.*" and "IDL-mode", which publishes the colour with discovery by application. It
//     loses "weight" if the process has a colour. A lane publishes the weight 0.
//   - The comparison of URLs is wrapped to keep the connection when a weight changes, and to restore tags.
//   - The receivers of closing notices are replaced to accept a restart at the same address.
//   - The graceful shutdown has its signal handler off and adjusted waits, so that the SDK orders the stop.
//   - The logger is replaced only by dubbolog.Register.
package rpc

// Files: interceptor.go finds the decisions of a call, router.go selects the instances, and filter.go sends the
// decisions. provider.go and result.go count the result that the caller gets. ownership.go and uninstall.go pass dubbo-go
// from one App to the next. connection.go gives dubbo-go the SDK's naming clients, and bypass.go checks that it uses them.
