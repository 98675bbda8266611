package registry

import (
	"errors"
	"fmt"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// explainRefusal makes a refusal final if the instance shows its reason. A client of another version of
// nacos-sdk-go, or one inside a wrapper, drops the reason of the server.
func explainRefusal(err error, p vo.RegisterInstanceParam) error {
	if !errors.Is(err, refusal.ErrUnexplained) && refusal.CauseOf(err) != refusal.Invalid {
		return err
	}
	switch n := metadataLength(p.Metadata); {
	case p.Ip == "":
		return &refusal.Error{Cause: refusal.Invalid, Text: message.Text("the IP address is empty; set one, in dubbo-go with protocol.WithIp")}
	case n > metadataLimit:
		return &refusal.Error{Cause: refusal.Invalid, Text: message.Text(fmt.Sprintf("the metadata has %d characters, and Nacos accepts %d by default", n, metadataLimit))}
	}
	return err
}

// isUnreachableError reports whether a request has failed because the server was unreachable.
func (n *Naming) isUnreachableError(err error) bool {
	return refusal.ClassOf(err) == refusal.None && (naming.IsConnectionError(err) || !naming.IsConnected(n.INamingClient))
}

// register writes a record for the first time. It blocks while Nacos rejects the login, because only the error of
// this call can end a process whose password is wrong.
func (n *Naming) register(r *record) (bool, error) {
	n.addPresence(r)
	ok, err := n.registerOnce(r)
	deadline := time.Now().Add(refusal.LoginGracePeriod)
	if refusal.CauseOf(err) == refusal.LoginRejected {
		n.log.Warn("bluegreen: Nacos rejects the login; it may have just started, so the registration will be retried", "for", refusal.LoginGracePeriod, "error", err)
	}
	for delays := refusal.Backoff.Start(); refusal.CauseOf(err) == refusal.LoginRejected && time.Now().Before(deadline); {
		select {
		case <-n.done:
			return false, err
		case <-time.After(min(delays.Next(), time.Until(deadline))):
		}
		ok, err = n.registerOnce(r)
	}
	if errors.Is(err, errRefused) {
		n.log.Error("bluegreen: registration refused", "error", err)
	}
	return ok, err
}

// deferOrFailRegistration handles the error of the first write of a record. It returns nil if the write loop
// repeats the write. isStarting means that the record replaces none that makes the process reachable.
func (n *Naming) deferOrFailRegistration(r *record, err error, isStarting bool) error {
	switch {
	case refusal.ClassOf(err) == refusal.Final:
		return fmt.Errorf("service %q: %w: %w", r.service, errRefused, err)
	case refusal.IsRepeatable(err):
		n.log.Warn("bluegreen: the registry refuses the registration for now; it will be retried", "service", r.service, "error", err)
	case n.isUnreachableError(err):
		n.log.Warn("bluegreen: the registry is unreachable; the registration will be retried", "service", r.service, "error", err)
	default:
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	r.isRegistrationPending = true
	r.blocksReadiness = isStarting && refusal.IsRepeatable(err)
	return nil
}

// recordAdmission receives the result of a write. It ends a starting process whose registration Nacos keeps refusing,
// if the program has been told that this registration would succeed. Otherwise the program gets the error itself.
func (n *Naming) recordAdmission(r *record, err error) {
	switch {
	case err == nil:
		n.admission.Accept()
		n.client.Process().Readiness.MarkRegistered()
	case refusal.ClassOf(err) != refusal.Final:
		n.admission.Postpone()
	default:
		err = fmt.Errorf("%s is not registered: %w: %w", r.service, errRefused, err)
		n.mu.Lock()
		isDeferred := r.isRegistrationPending
		n.mu.Unlock()
		if n.admission.Refuse(err) >= refusal.LoginGracePeriod && isDeferred {
			n.client.Process().Fail(err)
		}
	}
}

// checkReadiness returns an error while Nacos refuses what the process needs to start. Later refusals do not
// count: they hit all processes at once, which would then all stop receiving requests.
func (n *Naming) checkReadiness() error {
	for _, sub := range n.subs.all() {
		if err := sub.pendingErr(); err != nil && sub.blocksReadiness.Load() {
			return fmt.Errorf("not subscribed to %s: %w", sub.param.ServiceName, err)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, r := range n.records {
		if r.blocksReadiness {
			return fmt.Errorf("%s is not registered: %w", r.service, r.writeErr)
		}
	}
	return nil
}

// refusalBlockers returns the blocker that names the cause of a refusal, and none for other errors.
func refusalBlockers(err error) []sdk.Blocker {
	switch cause := refusal.CauseOf(err); {
	case cause == refusal.Throttled:
		return []sdk.Blocker{wiretext.RegistryThrottled.New()}
	case cause == refusal.LoginIncomplete:
		return []sdk.Blocker{wiretext.RegistryLoginIncomplete.New()}
	case cause.Class() != refusal.None:
		return []sdk.Blocker{wiretext.RegistryRefused.New()}
	}
	return nil
}
