package pullloop

import "slices"

// Kill ends a loop like a killed process: its connections close, and it does not commit, unlock or
// unregister.
func (l *Loop) Kill() {
	l.cluster.Close()
	l.expireDeadline()
	l.stop()
	l.rebalanceWorkers.Wait()
	for _, x := range l.copyReaders() {
		<-x.done
	}
	l.stopBrokers()
	l.cancelRequests()
	l.brokerLoops.Wait()
}

// HasLostBroker reports whether the loop has no connection to its only broker.
func (l *Loop) HasLostBroker() bool { return len(l.connectedBrokers()) == 0 }

// LockID returns the name under which the loop holds locks.
func (l *Loop) LockID() string { return l.lockID }

// Disconnect closes the connections of a loop for good.
func (l *Loop) Disconnect() { l.cluster.Close() }

// RunningHandlers returns the number of running handlers.
func (l *Loop) RunningHandlers() int64 { return l.activeHandlers.Load() }

// BrokerCount returns the number of brokers that the loop uses.
func (l *Loop) BrokerCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.brokers)
}

// HasStopped reports whether a reader of the topic only waits for its handlers.
func (l *Loop) HasStopped(topic string) bool {
	return slices.ContainsFunc(l.copyReaders(), func(x *queueReader) bool { return x.queue.Topic == topic && x.ctx.Err() != nil })
}
