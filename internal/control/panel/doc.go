// Package panel implements the panel, which shows and controls releases in a browser.
//
// A [Panel] is an [http.Handler]. Decide who may use it with [WithTokens] or [WithLogin]. Without
// them, it admits only the owner of [Panel.Link]. The
// options [WithMessages], [WithJobs] and [WithTraffic] supply the data about messages, jobs and
// calls. A page without its data says that it is not connected.
//
// The path /alerts accepts messages of Alertmanager. A firing alert shifts all traffic of its
// channel away from the new code.
//
// One goroutine reads documents and reports for all viewers. It reads less often while no page is
// open. The panel renders each page once for all viewers with the same content, and sends them
// only the parts that have changed. Pages also work without JavaScript, but then without live
// updates.
package panel
