package notify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// The headers of a request.
const (
	headerID        = "Bluegreen-Id"        // the message's ID
	headerEvent     = "Bluegreen-Event"     // the message's event
	headerTimestamp = "Bluegreen-Timestamp" // Unix time in seconds of the signature
	headerSignature = "Bluegreen-Signature" // sha256=HEX
)

// Message is the body of a request in the format [plan.JSON], and the content of a chat message.
type Message struct {
	APIVersion string     `json:"apiVersion"`
	ID         string     `json:"id"` // the same if it is sent again
	Event      plan.Event `json:"event"`
	Channel    string     `json:"channel"`
	Release    string     `json:"release"`
	Stage      string     `json:"stage,omitempty"` // of the plan, if it has stages
	At         time.Time  `json:"at"`              // time of the event
	By         string     `json:"by"`              // the author of the change
	Step       string     `json:"step,omitempty"`  // as the log of the release stores it
	Status     string     `json:"status"`          // of the release, after the event
	Why        string     `json:"why,omitempty"`
	Note       string     `json:"note,omitempty"` // from the plan
	Next       string     `json:"next,omitempty"` // what an operator can do now; empty: the release needs none
	Link       string     `json:"link,omitempty"` // page of the channel, see [plan.Notify.Panel]
	Text       string     `json:"text"`           // a summary in one line
	// Commands has the subcommands of bluegreen that Next names, separated by blanks, such as "promote abort".
	// The first one is the advised one.
	Commands string `json:"commands,omitempty"`
	// Progress says in plain words where the release is, and Actor whether the gate, the runner or a person has acted.
	Progress string `json:"progress,omitempty"`
	Actor    string `json:"actor,omitempty"`
	// Health is the last verdict of the gate health; "" if the new code has had no traffic yet.
	Health string `json:"health,omitempty"`
	// IsHealthInWhy means that Why includes that verdict, so that a text for people need not repeat it.
	IsHealthInWhy bool `json:"-"`
	// Users counts the requests that have failed in the release; "" if none has, or if Health has that count.
	Users string `json:"users,omitempty"`
	// Cause names the worst operation of a release that has stopped, and its commonest status; "" if none stands out.
	Cause string `json:"cause,omitempty"`
	// Examples has up to three bad requests of that operation, one in each line. A line ends with the request's
	// ID, and then the link to its trace if there is one.
	Examples string `json:"examples,omitempty"`
	// IsLastChanceToAbort means that no later step waits for an operator before the old code is replaced.
	IsLastChanceToAbort bool `json:"lastChanceToAbort,omitempty"`
	// DeadLetters names the dead letters of the release; "" if none is known.
	DeadLetters string `json:"deadLetters,omitempty"`
	// RemainingWork says what the new code still does after an abort, and how to stop it; "" if nothing is known.
	RemainingWork string `json:"remainingWork,omitempty"`
	// IsRollback means that the event belongs to a rollback.
	IsRollback bool `json:"rollback,omitempty"`
	// HasNewCodeTraffic means that an abort is blocked while the new code still gets requests.
	HasNewCodeTraffic bool `json:"newCodeHasTraffic,omitempty"`
	// IsHarm means that users fare worse than before the release, and that the release continues.
	IsHarm bool `json:"harm,omitempty"`
	// IsUnstored means that the runner goes back, but Nacos has not stored that yet.
	IsUnstored bool `json:"unstored,omitempty"`
}

// errSignature is wrapped by the errors of [Verify].
var errSignature = errors.New("the signature is not valid")

// sign returns the signature of a body that is sent at a time. It is the HMAC-SHA256 of the
// timestamp, a dot and the body.
func sign(secret, timestamp string, body []byte) string {
	h := hmac.New(sha256.New, []byte(secret))
	h.Write([]byte(timestamp + "."))
	h.Write(body)
	return "sha256=" + hex.EncodeToString(h.Sum(nil))
}

// Verify checks the signature of a received request with its complete body. It rejects a request if
// the time of the signature differs from now by more than maxAge, so that a recorded request cannot
// be replayed later. The error wraps [errSignature].
func Verify(secret string, header http.Header, body []byte, now time.Time, maxAge time.Duration) error {
	stamp := header.Get(headerTimestamp)
	seconds, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return fmt.Errorf("%w: %s is %q, want Unix seconds", errSignature, headerTimestamp, stamp)
	}
	if age := now.Sub(time.Unix(seconds, 0)); age.Abs() > maxAge {
		return fmt.Errorf("%w: the message was signed %s ago; the limit is %s", errSignature, age, maxAge)
	}
	if !hmac.Equal([]byte(header.Get(headerSignature)), []byte(sign(secret, stamp, body))) {
		return errSignature
	}
	return nil
}
