// Package races reads the reports of the race detector. It tells the races in which this module makes one of the two
// accesses from those that libraries have with themselves.
//
// A file of suppressions cannot tell these apart, because an entry hides a race if it matches either access.
package races

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const ownModule = "github.com/bluegreen-go/bluegreen"

var (
	accessStack = regexp.MustCompile(`(?mi)^(?:previous )?(?:atomic )?(?:read|write) at .*\n((?: .*\n)*)`)
	// Functions of the standard library have no dot in the first element of their import path.
	moduleFunction = regexp.MustCompile(`(?m)^  ([\w-]+\.[\w.-]+/.*|main\..*)\(\)$`)
)

// Print prints each different race once, and returns how many of them this module takes part in.
func Print(w io.Writer, logs string) (own int) {
	reports := map[string]string{}
	for _, report := range strings.Split(logs, "WARNING: DATA RACE")[1:] {
		functions := accessingFunctions(report)
		name := strings.Join(functions, " and ")
		reports[name] = ""
		if len(functions) == 0 || slices.ContainsFunc(functions, isOwn) {
			reports[name] = report
		}
	}
	for _, name := range slices.Sorted(maps.Keys(reports)) {
		if reports[name] == "" {
			fmt.Fprintln(w, "in a library:", name)
			continue
		}
		own++
		fmt.Fprintln(w, "IN THIS MODULE:", name, reports[name])
	}
	return own
}

// accessingFunctions returns the innermost function outside the standard library of each access, sorted.
// It names none for an atomic access: the other access is at fault, and the detector omits the calling function.
func accessingFunctions(report string) (functions []string) {
	for _, stack := range accessStack.FindAllStringSubmatch(report, -1) {
		if strings.HasPrefix(stack[1], "  sync/atomic.") {
			functions = append(functions, "an atomic operation")
		} else if m := moduleFunction.FindStringSubmatch(stack[1]); m != nil {
			functions = append(functions, m[1])
		}
	}
	slices.Sort(functions)
	return functions
}

func isOwn(function string) bool {
	return strings.HasPrefix(function, ownModule) || strings.HasPrefix(function, "main.")
}
