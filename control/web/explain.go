package web

import (
	"net/http"
	"strconv"

	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// explainView is the page that explains the routing of a call.
type explainView struct {
	Connected bool
	Channels  []string
	Question  view.Question
	Answers   []answer
	Problem   string
}

// answer is an explanation with its decision as text.
type answer struct {
	view.Explanation
	Said  string
	Color sdk.Color
	Bad   bool
}

func (p *Panel) explainPage(w http.ResponseWriter, r *http.Request) {
	k := keyOf(r, "explain")
	v := p.views[k.lang]
	out := explainView{Connected: p.cfg.explain != nil}
	for _, c := range p.fresh(r.Context(), k, nil).channels {
		out.Channels = append(out.Channels, c.doc.Name)
	}
	out.Question = view.Question{Channel: r.FormValue("channel"), From: r.FormValue("from"), To: r.FormValue("to"), Text: r.FormValue("text")}
	seed, err := strconv.ParseUint(r.FormValue("seed"), 10, 32)
	if err == nil {
		out.Question.Seed = sdk.Seed(seed)
	}
	status := http.StatusOK
	if out.Connected && (out.Question.Channel != "" || out.Question.To != "") {
		answers, err := p.cfg.explain(r.Context(), out.Question)
		if err != nil {
			out.Problem, status = view.Line(err), http.StatusUnprocessableEntity
		}
		for _, e := range answers {
			out.Answers = append(out.Answers, v.answer(e))
		}
	}
	p.show(w, r, status, "page-explain", out, page{Title: v.say("explain.title"), Here: "explain"})
}

func (v *views) answer(e view.Explanation) answer {
	d := e.Decision
	a := answer{Explanation: e, Color: d.Color}
	switch {
	case d.Channel == "":
		a.Said = v.say("explain.any")
	case d.Refused:
		a.Said, a.Bad, a.Color = v.say("explain.refused", v.color(d.From)), true, sdk.Neutral
	case d.Color == sdk.Neutral:
		a.Said, a.Bad = v.say("explain.nolive", v.color(d.From)), true
	case d.Color != d.From:
		a.Said, a.Bad = v.say("explain.crossing", v.color(d.Color), v.color(d.From)), true
	default:
		a.Said = v.color(d.Color)
	}
	return a
}
