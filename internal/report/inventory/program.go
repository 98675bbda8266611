package inventory

import "strings"

// ProgramSection is the name of the section with the [Program] of a process.
const ProgramSection = "program"

// Program is the result of buildid.Own: the platform, a space, and a hash of the executable file.
type Program string

// Platform returns the operating system and the architecture. One version has a program for each platform.
func (p Program) Platform() string {
	platform, _, _ := strings.Cut(string(p), " ")
	return platform
}
