// Package regload models the load that one change of the rules causes in a registry: the writes of
// all processes, spread by the random delay, and the resulting pushes of Nacos. The tests run the
// real code of package registry on a fake clock, and compare the results with the tables of
// README.md.
package regload
