// Package docs checks the documentation. All relative links and anchors in Markdown files must have
// a target, all commands must exist, all Go snippets must come from code that compiles, and the
// translated README must have the same structure as the original. The package contains only tests.
package docs
