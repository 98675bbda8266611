// Package schedule contains only tests. They check that each test of the repository runs somewhere: in `.ci/run all`, in a
// scheduled workflow, or by hand as a measurement that a page names.
//
// The tests find the commands by a dry run of .ci/parts, the workflows and the Makefile. They find the switches that a test
// needs, such as BLUEGREEN_SOAK or a flag, in the conditions around its calls of Skip.
package schedule
