// Command bluegreen controls blue-green releases. It publishes the rules of a release in Nacos, one
// safe step at a time, and waits until every process follows them.
//
// Run bluegreen --help for the commands and the topics of the help.
package main

import (
	"os"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
)

func main() { os.Exit(cli.Main()) }
