// Command bluegreen controls blue-green releases. It publishes the rules of a release in Nacos, one
// safe step at a time, and waits until every process follows them.
//
// Run bluegreen --help for the commands, the environment variables and the exit codes.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// terminal returns a function that returns the size of the terminal f. It returns nil if f is not a
// terminal that supports cursor movement.
func terminal(f *os.File) func() (columns, rows int) {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 || os.Getenv("TERM") == "dumb" || os.Getenv("TERM") == "" {
		return nil
	}
	if columns, rows := terminalSize(f); columns == 0 && rows == 0 {
		return nil // another device
	}
	return func() (int, int) { return terminalSize(f) }
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := Run(ctx, Streams{Out: os.Stdout, Err: os.Stderr, Terminal: terminal(os.Stdout)}, os.Args[1:])
	stop()
	os.Exit(code)
}
