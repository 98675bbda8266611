// Package live keeps the rendered fragments of the open pages, and finds those that a browser lacks. All viewers of
// a page share its rendering.
package live
