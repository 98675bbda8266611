package sql92

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Expression is a compiled expression. It may be used concurrently.
type Expression struct{ root node }

// Compile compiles an expression. It returns an error if the broker would refuse the expression.
func Compile(s string) (*Expression, error) {
	tokens, err := lex(s)
	if err != nil {
		return nil, fmt.Errorf("invalid selector %q: %w", s, err)
	}
	p := &parser{tokens: tokens}
	root, err := p.parseOr()
	if err == nil {
		root, err = toBooleanNode(root) // as on the broker, the rest of the text is ignored
	}
	if err != nil {
		return nil, fmt.Errorf("invalid selector %q: %w", s, err)
	}
	return &Expression{root}, nil
}

// Matches reports whether the expression is true for a message with these properties. It returns
// false if the expression cannot be evaluated, for example if a text is not a valid number.
func (e *Expression) Matches(properties map[string]string) bool {
	v, err := e.root.eval(properties)
	b, ok := v.(bool)
	return err == nil && ok && b
}

type parser struct {
	tokens []token
	depth  int
}

// maxDepth limits the nesting depth of an expression, to prevent a stack overflow.
const maxDepth = 500

func (p *parser) peek() token { return p.tokens[0] }

// accept consumes the next tokens if they are exactly these keywords or operators.
func (p *parser) accept(all ...string) bool {
	for i, s := range all {
		if i >= len(p.tokens) || p.tokens[i].text != s || p.tokens[i].kind != tokenKeyword && p.tokens[i].kind != tokenOperator {
			return false
		}
	}
	p.tokens = p.tokens[len(all):]
	return true
}

func (p *parser) expect(s string) error {
	if !p.accept(s) {
		return fmt.Errorf("expected %q, found %q", s, p.peek().text)
	}
	return nil
}

func (p *parser) parseOr() (node, error) { return p.parseLogicalChain("OR", p.parseAnd) }

func (p *parser) parseAnd() (node, error) { return p.parseLogicalChain("AND", p.parseEquality) }

func (p *parser) parseLogicalChain(by string, part func() (node, error)) (node, error) {
	left, err := part()
	for err == nil && p.accept(by) {
		left, err = parseLogicalOp(by == "OR", left, part)
	}
	return left, err
}

func parseLogicalOp(or bool, left node, part func() (node, error)) (node, error) {
	right, err := part()
	if err != nil {
		return nil, err
	}
	left, errLeft := toBooleanNode(left)
	right, errRight := toBooleanNode(right)
	return logicalOp{or, left, right}, errors.Join(errLeft, errRight)
}

func (p *parser) parseEquality() (node, error) {
	left, err := p.parseComparison()
	for err == nil {
		switch {
		case p.accept("IS", "NULL"):
			left = equalityOp{left, literal{}}
		case p.accept("IS", "NOT", "NULL"):
			left = logicalNot{equalityOp{left, literal{}}}
		case p.accept("="):
			left, err = p.parseEqualsOperand(left)
		case p.accept("<>"):
			if left, err = p.parseEqualsOperand(left); err == nil {
				left = logicalNot{left}
			}
		default:
			return left, nil
		}
	}
	return nil, err
}

func (p *parser) parseEqualsOperand(left node) (node, error) {
	right, err := p.parseComparison()
	if err != nil {
		return nil, err
	}
	l, constLeft := left.(literal)
	r, constRight := right.(literal)
	_, boolLeft := l.value.(bool)
	_, boolRight := r.value.(bool)
	switch {
	case constLeft && l.value == nil || constRight && r.value == nil:
		return nil, errors.New("cannot compare with NULL; use IS NULL or IS NOT NULL")
	case constLeft && constRight && boolLeft && !boolRight:
		return nil, errors.New("cannot compare a boolean with a value of another type")
	}
	return equalityOp{left, right}, nil
}

func (p *parser) parseComparison() (node, error) {
	left, err := p.parseUnary()
	for err == nil {
		switch op := p.peek(); {
		case op.kind == tokenOperator && slices.Contains([]string{"<", "<=", ">", ">="}, op.text):
			p.accept(op.text)
			var right node
			if right, err = p.parseUnary(); err == nil {
				left, err = newComparison(op.text, left, right)
			}
		case p.accept("BETWEEN"):
			left, err = p.parseBetween(left, false)
		case p.accept("NOT", "BETWEEN"):
			left, err = p.parseBetween(left, true)
		case p.accept("IN"):
			left, err = p.parseInList(left, false)
		case p.accept("NOT", "IN"):
			left, err = p.parseInList(left, true)
		default:
			var ok bool
			if left, ok, err = p.parseTextSearch(left); err == nil && !ok {
				return left, nil
			}
		}
	}
	return nil, err
}

// parseTextSearch parses CONTAINS, STARTSWITH and ENDSWITH.
func (p *parser) parseTextSearch(left node) (n node, ok bool, err error) {
	for how, find := range textSearchFuncs {
		for _, negated := range []bool{false, true} {
			if !negated && !p.accept(how) || negated && !p.accept("NOT", how) {
				continue
			}
			s, err := p.parseString()
			return textSearch{left, s, find, negated}, true, err
		}
	}
	return left, false, nil
}

func (p *parser) parseBetween(of node, outside bool) (node, error) {
	low, err := p.parseUnary()
	if err == nil {
		err = p.expect("AND")
	}
	if err != nil {
		return nil, err
	}
	high, err := p.parseUnary()
	if err != nil {
		return nil, err
	}
	below, above, isOr := "<", ">", true
	if !outside {
		below, above, isOr = ">=", "<=", false
		if err := checkRangeBounds(low, high); err != nil {
			return nil, err
		}
	}
	left, errLow := newComparison(below, of, low)
	right, errHigh := newComparison(above, of, high)
	return logicalOp{isOr, left, right}, errors.Join(errLow, errHigh)
}

// checkRangeBounds returns an error if two constants form an empty range.
func checkRangeBounds(low, high node) error {
	l, ok1 := low.(literal)
	h, ok2 := high.(literal)
	if !ok1 || !ok2 {
		return nil
	}
	c, err := compare(h.value, l.value)
	if err != nil || c < 0 {
		return fmt.Errorf("invalid BETWEEN range: the lower bound %v must not exceed the upper bound %v", l.value, h.value)
	}
	return nil
}

func (p *parser) parseInList(left node, negated bool) (node, error) {
	of, ok := left.(property)
	if !ok {
		return nil, errors.New("the left operand of IN must be a property name")
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	n := inList{operand: of, isNegated: negated}
	for {
		s, err := p.parseString()
		if err != nil {
			return nil, err
		}
		n.values = append(n.values, s)
		if !p.accept(",") {
			return n, p.expect(")")
		}
	}
}

func (p *parser) parseString() (string, error) {
	t := p.peek()
	if t.kind != tokenString {
		return "", fmt.Errorf("expected a string, found %q", t.text)
	}
	p.tokens = p.tokens[1:]
	return t.text, nil
}

func (p *parser) parseUnary() (node, error) {
	if p.depth++; p.depth > maxDepth {
		return nil, errors.New("the expression is nested too deeply")
	}
	defer func() { p.depth-- }()
	switch {
	case p.accept("+"):
		return p.parseUnary()
	case p.accept("-"):
		of, err := p.parseUnary()
		return unaryMinus{of}, err
	case p.accept("NOT"):
		of, err := p.parseUnary()
		if err == nil {
			of, err = toBooleanNode(of)
		}
		return logicalNot{of}, err
	case p.accept("("):
		of, err := p.parseOr()
		if err == nil {
			err = p.expect(")")
		}
		return of, err
	case p.accept("TRUE"):
		return literal{true}, nil
	case p.accept("FALSE"):
		return literal{false}, nil
	case p.accept("NULL"):
		return literal{nil}, nil
	}
	return p.parseValue()
}

func (p *parser) parseValue() (node, error) {
	t := p.peek()
	switch t.kind {
	case tokenIdentifier:
		p.tokens = p.tokens[1:]
		return property(t.text), nil
	case tokenString:
		p.tokens = p.tokens[1:]
		return literal{t.text}, nil
	case tokenNumber:
		p.tokens = p.tokens[1:]
		if !strings.ContainsAny(t.text, ".eE") {
			n, err := strconv.ParseInt(strings.TrimRight(t.text, "lL"), 10, 64)
			return literal{n}, err
		}
		f, err := strconv.ParseFloat(t.text, 64)
		if f == 0 {
			err = errors.Join(err, errors.New("brokers reject a floating-point zero; write 0 instead")) // the broker reports an underflow
		}
		return literal{f}, err
	}
	return nil, fmt.Errorf("unexpected token %q", t.text)
}
