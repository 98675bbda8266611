package dubbotest

import (
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Stream starts calls to an interface that continue until StopStream. parallel is the number of
// concurrent callers. Each call belongs to a separate request.
func (n *Node) Stream(iface, arg string, parallel int) {
	n.t.Helper()
	n.runCommand(command{Op: "stream", Iface: iface, Arg: arg, Parallel: parallel})
}

// StreamResult returns the results of the stream so far.
func (n *Node) StreamResult() Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "streamed"})
	return Result{a.Replies, a.Errors}
}

// StopStream ends the stream and returns its results.
func (n *Node) StopStream() Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "unstream"})
	return Result{a.Replies, a.Errors}
}

// CountCallsAtGate returns the number of calls that wait at the step @gate. A call counts as in flight before
// it gets there, and an earlier Release does not unblock it.
func (n *Node) CountCallsAtGate() int {
	n.t.Helper()
	return n.runCommand(command{Op: "gated"}).CallsAtGate
}

// OpenGate unblocks all work that waits at the node's gate. It returns the results of the goroutines
// among it.
func (n *Node) OpenGate() Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "release"})
	return Result{a.Replies, a.Errors}
}

// Counts returns the counters of the node's tracer.
func (n *Node) Counts() tracing.Snapshot {
	n.t.Helper()
	a := n.runCommand(command{Op: "counts"})
	if a.Counts == nil {
		n.t.Fatal(a.Error)
	}
	return *a.Counts
}

// Crossings returns the number of cross-colour calls of the node with the given reason.
func (n *Node) Crossings(channel, reason string) (sum int64) {
	n.t.Helper()
	for _, c := range n.Counts().Crossings {
		if c.Channel == channel && string(c.Reason) == reason {
			sum += c.Count
		}
	}
	return sum
}

// Verify returns the error of rpc.Installed.Verify in the node, or "".
func (n *Node) Verify() string {
	n.t.Helper()
	return n.runCommand(command{Op: "verify"}).Error
}

// InstallAgain calls rpc.Install a second time in the node and returns its error.
func (n *Node) InstallAgain() string {
	n.t.Helper()
	return n.runCommand(command{Op: "install"}).Error
}

// NotReady returns why the readiness probe of the node fails, or "" if it succeeds.
func (n *Node) NotReady() string {
	n.t.Helper()
	return n.runCommand(command{Op: "ready"}).Error
}
