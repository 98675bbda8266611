// Package phrase recognises the texts of ours that reach the panel as plain English, and gives them codes. They come
// from stored documents, or from packages that cannot import package message: the SDK, the command and the controller.
//
// Code in control declares a message instead, where it can. A pattern here must change together with its text. A text
// without a pattern stays English, and every result has the English text that was passed in.
package phrase

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	notePatterns       = NewPatterns(notes)
	differencePatterns = NewPatterns(differences)
	routingPatterns    = NewPatterns(routing)
	reasonPatterns     = NewPatterns(reasons)
	jobPatterns        = NewPatterns(jobs)
	errorPatterns      = NewPatterns(slices.Concat(
		problemLists, values, documents, obstacles, warnings, pods, signIn, differences, damage, rules, reports, carried, nacos, queries, brokers, prefixes))
	subscriptionPatterns = NewPatterns(subscriptions)

	// nextSubscriptionProblem matches a separator and the subject that follows it.
	nextSubscriptionProblem = regexp.MustCompile(`; \S+(, group \S+| on \S+ \[\S+\])?: `)

	textWithReason = message.Declare("note.with-reason", "%s: %s")
	textWithNext   = message.Declare("subscription.with-next", "%s; %s")
)

// Note returns the note of a revision. The reason that an operator has added stays as it is.
func Note(text string) message.Message {
	const separator = ": "
	if m := notePatterns.Recognize(text); m.Code() != "" && !strings.Contains(text, "\n") {
		return m
	}
	parts := strings.SplitN(text, separator, 3) // the name of a step has at most one separator
	for n := len(parts) - 1; n > 0; n-- {
		name := strings.Join(parts[:n], separator)
		if step := notePatterns.Recognize(name); step.Code() != "" && !strings.Contains(name, "\n") {
			return textWithReason.New(step, strings.Join(parts[n:], separator))
		}
	}
	return message.Text(text)
}

// Difference returns the refusal or another text of a difference between the colours.
func Difference(text string) message.Message { return differencePatterns.Recognize(text) }

// Routing returns a detail in the explanation of a call.
func Routing(text string) message.Message { return routingPatterns.Recognize(text) }

// Reason returns the reason of a routing decision. reason has a string type.
func Reason(reason any) message.Message { return reasonPatterns.Recognize(fmt.Sprint(reason)) }

// Job returns the reason why no process runs a job.
func Job(text string) message.Message { return jobPatterns.Recognize(text) }

// Subscription returns the problems of a subscription, which are joined by semicolons.
func Subscription(text string) message.Message {
	at := nextSubscriptionProblem.FindStringIndex(text)
	if at == nil {
		return subscriptionPatterns.Recognize(text)
	}
	return textWithNext.New(subscriptionPatterns.Recognize(text[:at[0]]), Subscription(text[at[0]+len("; "):]))
}

// Problem returns the text of an error, a warning or a wait.
func Problem(text string) message.Message { return errorPatterns.Recognize(text) }

// InError is like [Problem] for each part of a message that has no code.
func InError(m message.Message) message.Message { return errorPatterns.RecognizeIn(m) }

// OfError returns the text of an error with all codes that it has, or that [InError] finds.
func OfError(err error) message.Message { return InError(message.OfError(err)) }
