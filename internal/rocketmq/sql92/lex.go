package sql92

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

type tokenKind int

const (
	tokenEOF tokenKind = iota
	tokenIdentifier
	tokenKeyword // reserved word, in upper case
	tokenString
	tokenNumber
	tokenOperator
)

type token struct {
	kind tokenKind
	text string // without quotes for a string
}

const keywords = " NOT AND OR BETWEEN IN TRUE FALSE NULL IS CONTAINS STARTSWITH ENDSWITH "

// lex splits an expression into tokens.
func lex(s string) (all []token, err error) {
	for i := 0; i < len(s); {
		switch c := s[i]; {
		case strings.IndexByte(" \t\n\r\f", c) >= 0:
			i++
		case strings.HasPrefix(s[i:], "--"):
			n := strings.IndexAny(s[i:], "\r\n")
			if n < 0 {
				return nil, fmt.Errorf("unterminated line comment at position %d", i)
			}
			i += n + 1
		case strings.HasPrefix(s[i:], "/*"):
			n := strings.Index(s[i+2:], "*/")
			if n < 0 {
				return nil, fmt.Errorf("unterminated block comment at position %d", i)
			}
			i += n + 4
		default:
			t, n, err := lexToken(s[i:])
			if err != nil {
				return nil, fmt.Errorf("%w at position %d", err, i)
			}
			all, i = append(all, t), i+n
		}
	}
	return append(all, token{}), nil
}

func lexToken(s string) (t token, n int, err error) {
	switch c := s[0]; {
	case c == '\'':
		return lexString(s)
	case isDigit(c) || c == '.' && len(s) > 1 && isDigit(s[1]):
		n = numberLen(s)
		return token{tokenNumber, s[:n]}, n, nil
	case isIdentifierStart(c):
		for n = 1; n < len(s) && (isIdentifierStart(s[n]) || isDigit(s[n])); n++ {
		}
		if up := strings.ToUpper(s[:n]); strings.Contains(keywords, " "+up+" ") {
			return token{tokenKeyword, up}, n, nil
		}
		return token{tokenIdentifier, s[:n]}, n, nil
	}
	for _, op := range []string{"<>", "<=", ">=", "=", "<", ">", "(", ")", ",", "+", "-"} {
		if strings.HasPrefix(s, op) {
			return token{tokenOperator, op}, len(op), nil
		}
	}
	r, _ := utf8.DecodeRuneInString(s)
	return t, 0, fmt.Errorf("unexpected character %q", r)
}

func lexString(s string) (t token, n int, err error) {
	var b strings.Builder
	for n = 1; n < len(s); n++ {
		if s[n] != '\'' {
			b.WriteByte(s[n])
			continue
		}
		if n+1 == len(s) || s[n+1] != '\'' {
			return token{tokenString, b.String()}, n + 1, nil
		}
		n++
		b.WriteByte('\'')
	}
	return t, 0, fmt.Errorf("unterminated string")
}

// numberLen returns the length of the number at the start of s.
func numberLen(s string) int {
	n := skipDigits(s, 0)
	whole := n
	if n < len(s) && s[n] == '.' {
		n = skipDigits(s, n+1)
	}
	if n < len(s) && (s[n] == 'e' || s[n] == 'E') {
		e := n + 1
		if e < len(s) && (s[e] == '+' || s[e] == '-') {
			e++
		}
		if after := skipDigits(s, e); after > e {
			return after
		}
	}
	if n == whole && n < len(s) && (s[n] == 'l' || s[n] == 'L') {
		n++
	}
	return n
}

func skipDigits(s string, i int) int {
	for i < len(s) && isDigit(s[i]) {
		i++
	}
	return i
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isIdentifierStart(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' || c == '$'
}
