package pages

import (
	"context"
	"net/http"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ExplainHandler serves the page that explains the routing of a call.
type ExplainHandler struct {
	Writer       *Writer
	Poller       *state.Poller
	ExplainCalls func(context.Context, status.Question) ([]status.Explanation, error) // nil: not connected
}

// explainView is the page that explains the routing of a call.
type explainView struct {
	IsConnected bool
	Channels    []string
	Question    status.Question
	Answers     []answerView
	Problem     error
}

// answerView is an explanation with its decision as text.
type answerView struct {
	status.Explanation
	DecisionText string
	Color        sdk.Color
	IsUnexpected bool
}

// Show shows the form, and the answer if the request has a question.
func (h *ExplainHandler) Show(w http.ResponseWriter, r *http.Request) {
	k := newPageKey(r, "explain")
	v := h.Writer.Views(r)
	out := explainView{IsConnected: h.ExplainCalls != nil}
	for _, c := range h.Poller.RecentSnapshot(r.Context(), k.PollSubjects(), nil).Channels {
		out.Channels = append(out.Channels, c.Doc.Name)
	}
	out.Question = status.Question{Channel: r.FormValue("channel"), From: r.FormValue("from"), To: r.FormValue("to"), Text: r.FormValue("text")}
	seed, err := strconv.ParseUint(r.FormValue("seed"), 10, 32)
	if err == nil {
		out.Question.Seed = sdk.Seed(seed)
	}
	status := http.StatusOK
	if out.IsConnected && (out.Question.Channel != "" || out.Question.To != "") {
		answers, err := h.ExplainCalls(r.Context(), out.Question)
		if err != nil {
			out.Problem, status = err, http.StatusUnprocessableEntity
		}
		for _, e := range answers {
			out.Answers = append(out.Answers, newAnswerView(v, e))
		}
	}
	h.Writer.Show(w, r, status, "page-explain", out, Layout{Title: v.Text("explain.title"), NavEntry: "explain"})
}

func newAnswerView(v *render.Views, e status.Explanation) answerView {
	d := e.Decision
	a := answerView{Explanation: e, Color: d.Color}
	switch {
	case d.Channel == "":
		a.DecisionText = v.Text("explain.any")
	case d.Refused:
		a.DecisionText, a.IsUnexpected, a.Color = v.Text("explain.refused", v.Color(d.From)), true, sdk.Neutral
	case d.Color == sdk.Neutral:
		a.DecisionText, a.IsUnexpected = v.Text("explain.nolive", v.Color(d.From)), true
	case d.Color != d.From:
		a.DecisionText, a.IsUnexpected = v.Text("explain.crossing", v.Color(d.Color), v.Color(d.From)), true
	default:
		a.DecisionText = v.Color(d.Color)
	}
	return a
}
