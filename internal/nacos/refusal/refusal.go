// Package refusal classifies the answers with which Nacos refuses a request or a login. A caller
// repeats a request after a temporary or an unknown refusal, and fails after a final one. An error of
// the connection is not a refusal. The package links no client of Nacos.
package refusal

import (
	"errors"
	"net/http"
	"regexp"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Class says whether the same request can succeed later.
type Class int

// The classes.
const (
	None      Class = iota // the error is not a refusal
	Temporary              // Nacos has not applied the request, and will accept it later
	Unknown                // the reason is missing or new; Nacos may have applied the request
	Final                  // an operator must change a setting, a right or the request
)

// Cause is the reason for a refusal.
type Cause int

// The causes.
const (
	Other           Cause = iota + 1
	Throttled             // the rate of requests is above a limit
	Busy                  // the server is starting, or is writing the document
	LoginIncomplete       // the login has had no answer, or the server has failed in it
	LoginRejected         // the user, the password or the address of the login is wrong
	Unauthenticated       // the server does not accept the credentials of the request
	NoRights
	Invalid     // the content of the request
	Unsupported // the server does not know the type of the request
)

// Class returns the class of the refusals with this cause.
func (c Cause) Class() Class {
	switch c {
	case Throttled, Busy, LoginIncomplete:
		return Temporary
	case LoginRejected, Unauthenticated, NoRights, Invalid, Unsupported:
		return Final
	case Other:
		return Unknown
	}
	return None
}

// Error is a refusal.
type Error struct {
	Cause Cause
	Code  int             // of the answer to the request; 0 if nacos-sdk-go has dropped it, and for a login
	Text  message.Message // the words of the server, or our own
}

func (e *Error) Error() string { return e.Message().String() }

// Message returns the text of the error in the form that the panel translates.
func (e *Error) Message() message.Message {
	switch {
	case e.Text.IsZero():
		return textOnlyCode.New(e.Code)
	case e.Cause == Throttled:
		return textThrottled.New(e.Text)
	case e.Cause == NoRights:
		return textNoPermission.New(e.Text)
	}
	return e.Text
}

// IsRepeatable reports whether the refusal is temporary or unknown. It serves packages that must not import this one.
func (e *Error) IsRepeatable() bool { return e.Cause.Class() != Final }

// ErrUnexplained is for a client that drops both the code and the message of a refusal.
var ErrUnexplained = &Error{Cause: Other, Text: textUnexplained.New()}

// causesByMessage is checked before the code, which is missing or ambiguous in these answers.
var causesByMessage = []struct {
	pattern *regexp.Regexp
	cause   Cause
}{
	{regexp.MustCompile(`^Tps Flow restricted`), Throttled},
	{regexp.MustCompile(`^[Ss]erver is starting|is being modified`), Busy},
	{regexp.MustCompile(`authorization failed|^Validate Authority failed`), NoRights},
	{regexp.MustCompile(`(?i)^(param check invalid|instance format invalid|param '\w+' is illegal)`), Invalid},
	{regexp.MustCompile(`^RequestHandler Not Found`), Unsupported},
}

// FromAnswer classifies the answer to a request. Nacos uses the numbers of HTTP statuses on its gRPC
// port too. The code is 0 if it is not known.
func FromAnswer(code int, text string) *Error {
	return &Error{Cause: causeOfAnswer(code, text), Code: code, Text: message.Text(text)}
}

func causeOfAnswer(code int, text string) Cause {
	for _, known := range causesByMessage {
		if known.pattern.MatchString(text) {
			return known.cause
		}
	}
	switch code {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return Throttled
	case http.StatusUnauthorized, http.StatusForbidden:
		return Unauthenticated
	case http.StatusBadRequest:
		return Invalid
	}
	return Other
}

var databaseFailure = regexp.MustCompile(`(?i)JDBC|SQL|database|Communications link`)

// FromLogin classifies a failed login. The status is 0 if the server has not answered.
//
// Nacos 3 answers a wrong password with status 500 and no reason, so that status is final unless the message
// names the database. A server that is overloaded or down does not answer, and its proxy sends 502 to 504.
func FromLogin(status int, text string) *Error {
	isClientError := status/100 == 4 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests
	if isClientError || status == http.StatusInternalServerError && !databaseFailure.MatchString(text) {
		return &Error{Cause: LoginRejected, Text: message.Text(text)}
	}
	return &Error{Cause: LoginIncomplete, Text: message.Text(text)}
}

// CauseOf returns the cause of the refusal that err wraps, or 0 if it wraps none.
func CauseOf(err error) Cause {
	if refused, ok := errors.AsType[*Error](err); ok {
		return refused.Cause
	}
	return 0
}

// ClassOf returns the class of the refusal that err wraps.
func ClassOf(err error) Class { return CauseOf(err).Class() }

// IsRepeatable reports whether err is a temporary or an unknown refusal.
func IsRepeatable(err error) bool {
	refused, ok := errors.AsType[*Error](err)
	return ok && refused.IsRepeatable()
}

// OfWrite returns the error for the result of a write of nacos-sdk-go, which reports a refusal as
// false without an error.
func OfWrite(ok bool, err error) error {
	if err == nil && !ok {
		return ErrUnexplained
	}
	return err
}
