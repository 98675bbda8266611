// Package rollouts compares the duration of two kinds of release, with real dubbo-go processes
// under load. The first one updates the layers of the call graph one after the other, callees
// first. The second one is a plan that updates one colour after the other.
package rollouts
