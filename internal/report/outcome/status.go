package outcome

import "strconv"

// statusCodes has the text of each HTTP status, so that counting allocates nothing.
var statusCodes = func() (all [600]string) {
	for status := range all {
		all[status] = strconv.Itoa(status)
	}
	return all
}()

// StatusCode returns an HTTP status as a code for [ResultMark]. It does not allocate.
func StatusCode(status int) string { return statusCodes[min(max(status, 0), len(statusCodes)-1)] }
