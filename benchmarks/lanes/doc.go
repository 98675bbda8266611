// Package lanes compares the cost of finding the lane of a request, among a hundred lanes, with the
// lane router of polaris-go. It is in a separate module, because dubbo-go needs an older version of
// polaris-go without lanes.
package lanes
