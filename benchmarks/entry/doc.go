// Package entry compares the hop of an HTTP entry with a direct request and with a reverse proxy.
package entry
