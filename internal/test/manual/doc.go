// Package manual generates and checks docs/fields.md and docs/schema. They describe every field of
// the files that operators write, with type, default and example, and contain the JSON Schemas for
// editors. The fields come from the Go types into which the command reads the files. The package
// contains only tests.
package manual
