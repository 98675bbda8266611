// Package mqfilter tests the filters that consumers set in a real RocketMQ, and measures their
// effect. It contains only tests.
package mqfilter
