// Package weight tests which modules a service links if it imports a single package of this module.
package weight
