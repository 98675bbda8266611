// Package render turns the state of the panel into HTML. It has all templates, and builds the data of
// the fragments that update by themselves. It reads nothing and handles no requests.
package render
