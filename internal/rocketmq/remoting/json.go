package remoting

import (
	"encoding/json"
	"strconv"
	"strings"
)

// readJSONHeader parses a header in JSON. A consumer receives one for each pull, and package json
// would need an eighth of its CPU time, so the usual form has a faster parser.
func (c *Command) readJSONHeader(raw []byte) error {
	if c.readCompactJSON(string(raw)) {
		return nil
	}
	*c = Command{}
	return json.Unmarshal(raw, c)
}

// readCompactJSON parses a header of known fields in ASCII, without white space and escapes. It
// returns false for any other text.
func (c *Command) readCompactJSON(text string) bool {
	r := compactJSONReader{unread: text}
	for more := r.expect('{'); more; more = r.nextMember() {
		switch r.readKey() {
		case "code":
			c.Code = r.readInt()
		case "flag":
			c.Flag = r.readInt()
		case "opaque":
			c.Opaque = int32(r.readInt())
		case "version":
			c.Version = r.readInt()
		case "language":
			c.Language = r.readString()
		case "remark":
			c.Remark = r.readString()
		case "serializeTypeCurrentRPC":
			r.readString()
		case "extFields":
			if c.Fields == nil {
				c.Fields = map[string]string{}
			}
			for more := r.expect('{'); more; more = r.nextMember() {
				name := r.readKey()
				c.Fields[name] = r.readString()
			}
		default:
			return false
		}
	}
	return !r.hasFailed && r.unread == ""
}

// compactJSONReader reads the tokens of readCompactJSON. hasFailed is set at the first unexpected one.
type compactJSONReader struct {
	unread    string
	hasFailed bool
}

func (r *compactJSONReader) expect(b byte) bool {
	if r.hasFailed = r.hasFailed || r.unread == "" || r.unread[0] != b; !r.hasFailed {
		r.unread = r.unread[1:]
	}
	return !r.hasFailed
}

// nextMember reads the byte after a member of an object, and reports whether another member follows.
func (r *compactJSONReader) nextMember() bool {
	if strings.HasPrefix(r.unread, ",") {
		return r.expect(',')
	}
	r.expect('}')
	return false
}

func (r *compactJSONReader) readKey() string {
	name := r.readString()
	r.expect(':')
	return name
}

func (r *compactJSONReader) readString() string {
	r.expect('"')
	text := r.readWhile(func(b byte) bool { return b >= ' ' && b <= '~' && b != '"' && b != '\\' })
	r.expect('"')
	return text
}

func (r *compactJSONReader) readInt() int {
	text := r.readWhile(func(b byte) bool { return b >= '0' && b <= '9' })
	n, err := strconv.ParseInt(text, 10, 32)
	r.hasFailed = r.hasFailed || err != nil || len(text) > 1 && text[0] == '0'
	return int(n)
}

func (r *compactJSONReader) readWhile(accept func(byte) bool) (text string) {
	n := 0
	for n < len(r.unread) && accept(r.unread[n]) {
		n++
	}
	text, r.unread = r.unread[:n], r.unread[n:]
	return text
}
