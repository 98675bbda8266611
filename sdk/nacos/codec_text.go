package nacos

import (
	"encoding/json"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxCodeBytes limits the codes of one list. A nested error repeats its text at each level.
const maxCodeBytes = 4 << 10

// wireCode has the code of the text at the same place in another list, and then its arguments. It is empty for a text
// without a code. The text stays in its own list, because the commands of 0.10.0 read it there.
type wireCode []message.Coded

// toWireTexts returns the English texts of a list, and their codes. A text has no code if it was shortened, or if its code
// does not fit.
func toWireTexts(list []message.Message) (texts []string, codes []wireCode) {
	texts = truncateList(message.Strings(list))
	free := maxCodeBytes
	for i, text := range texts {
		m := list[i]
		if i == len(texts)-1 && len(list) > len(texts) {
			m = textAndMore.New(len(list) - i)
		}
		if m.Code() == "" || m.String() != text {
			continue
		}
		code := wireCode{message.Text(m.Code()).Coded()}
		for _, arg := range m.Args() {
			code = append(code, arg.Coded())
		}
		if data, err := json.Marshal(code); err == nil && len(data) <= free {
			free -= len(data)
			codes = append(append(codes, make([]wireCode, i-len(codes))...), code)
		}
	}
	return texts, codes
}

func fromWireTexts(texts []string, codes []wireCode) (list []message.Message) {
	for i, text := range texts {
		if i >= len(codes) || len(codes[i]) == 0 {
			list = append(list, message.Text(text))
			continue
		}
		var args []message.Message
		for _, arg := range codes[i][1:] {
			args = append(args, arg.Message)
		}
		list = append(list, message.Format{Code: codes[i][0].String()}.With(text, args))
	}
	return list
}

// withoutCodes returns a copy of a report that has only the English texts.
func withoutCodes(r *sdk.Report) *sdk.Report {
	plain := *r
	plain.Problems, plain.Channels = fromWireTexts(message.Strings(r.Problems), nil), slices.Clone(r.Channels)
	for i, c := range plain.Channels {
		plain.Channels[i].Blind = fromWireTexts(message.Strings(c.Blind), nil)
	}
	return &plain
}
