// Package sim contains property tests of the whole system. They simulate the processes of several
// services in fake time. All decisions are made by the real code: the client, trails and their text
// form, routing, registrations, and the operator's store. Models replace the environment: the
// configuration and registry server with its delays and losses, the network, handlers, consumers
// and jobs. Random requests run during random changes of the rules. The tests check each request
// against the invariants of the design: I1 (sticky), I2 (share), I3 (drained means silent), I6
// (fail safe) and I7 (gentle).
//
// Other tests switch off one part of the code or of the protocol (a mutant) and expect that an
// invariant is violated. This shows that the part is necessary and that the tests can detect its
// absence.
//
// The package contains only tests. BLUEGREEN_SOAK=1 runs each scenario hundreds of times. With
// -sim.seed=S, each selected scenario runs once with this seed; -v prints its journal.
//
// A seed determines graphs, delays and losses. It does not determine the order of goroutines that
// run at the same instant, so two runs with the same seed differ slightly. A failure that depends
// on a rare order may need several replays.
package sim
