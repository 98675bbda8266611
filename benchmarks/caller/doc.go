// Package caller measures the cost of a call in the caller, compared with dubbo-go without the SDK,
// for services with up to 10,000 instances. It includes listing, routing, load balancing and
// filters, but not the network.
package caller
