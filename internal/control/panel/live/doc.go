// Package live shares rendered pages among their viewers, and tells each viewer which fragments have
// changed. It knows neither the content of the pages nor HTTP.
package live
