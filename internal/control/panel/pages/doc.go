// Package pages serves the pages that only read. Its [Writer] puts every page of the panel into the
// layout, and turns errors into error pages.
package pages
