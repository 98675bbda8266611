// Package actions serves the forms that change a channel or its release.
//
// Each kind of action has a type with one handler that shows the form and one that executes it. Each
// form carries the revision that the user saw, so an action is refused if another user was faster. An
// action that waits for processes continues in the [BackgroundRunner]. [ReleaseRunner] runs whole releases.
package actions
