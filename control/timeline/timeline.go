// Package timeline is for tools: it has the types that describe the progress of a release.
// [github.com/bluegreen-go/bluegreen/control] shows how to get them.
package timeline

import "github.com/bluegreen-go/bluegreen/internal/control/status/timeline"

// Timeline is the progress of a release. Its field Services says what changes. Its field Traffic says where the
// requests go, and has the English text in its method String.
type Timeline = timeline.Timeline

// Services has one [Service] in its field Rows for each service that the release changes.
type Services = timeline.Services

// Service is a service with its Name, and the versions From and To.
type Service = timeline.Service

// Event is something that has happened in a release.
type Event = timeline.Event
