package sql92

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// node is a part of an expression. Its value is nil (NULL), a bool, a string, an int64 or a
// float64.
type node interface {
	eval(properties map[string]string) (any, error)
}

type (
	literal     struct{ value any }
	property    string
	booleanCast struct{ operand property }
	logicalNot  struct{ operand node }
	unaryMinus  struct{ operand node }
	equalityOp  struct{ left, right node }
	logicalOp   struct {
		isOr        bool
		left, right node
	}
	comparison struct {
		op          string
		left, right node
	}
	inList struct {
		operand   property
		values    []string
		isNegated bool
	}
	textSearch struct {
		operand   node
		substring string
		match     func(s, what string) bool
		isNegated bool
	}
)

var textSearchFuncs = map[string]func(s, what string) bool{
	"CONTAINS": strings.Contains, "STARTSWITH": strings.HasPrefix, "ENDSWITH": strings.HasSuffix,
}

// toBooleanNode converts a node into a boolean node, or returns an error.
func toBooleanNode(n node) (node, error) {
	switch n := n.(type) {
	case property:
		return booleanCast{n}, nil
	case literal:
		if _, ok := n.value.(bool); !ok && n.value != nil {
			return nil, fmt.Errorf("expected a boolean, found %v", n.value)
		}
	case unaryMinus:
		return nil, errors.New("expected a boolean, found a number")
	}
	return n, nil
}

func (n literal) eval(map[string]string) (any, error) { return n.value, nil }

func (n property) eval(properties map[string]string) (any, error) {
	if v, ok := properties[string(n)]; ok {
		return v, nil
	}
	return nil, nil
}

func (n booleanCast) eval(properties map[string]string) (any, error) {
	if _, ok := properties[string(n.operand)]; ok {
		return false, nil // a property is a text, so it is never true
	}
	return nil, nil
}

func (n logicalNot) eval(properties map[string]string) (any, error) {
	v, err := n.operand.eval(properties)
	if b, ok := v.(bool); ok && err == nil {
		return !b, nil
	}
	return nil, err
}

func (n unaryMinus) eval(properties map[string]string) (any, error) {
	v, err := n.operand.eval(properties)
	switch v := v.(type) {
	case int64:
		return -v, err
	case float64:
		return -v, err
	}
	return nil, err
}

func (n logicalOp) eval(properties map[string]string) (any, error) {
	left, err := n.left.eval(properties)
	if err != nil || left == n.isOr {
		return left, err
	}
	right, err := n.right.eval(properties)
	if err != nil || right == n.isOr {
		return right, err
	}
	if left == nil || right == nil {
		return nil, nil
	}
	return !n.isOr, nil
}

func (n equalityOp) eval(properties map[string]string) (any, error) {
	left, err := n.left.eval(properties)
	if err != nil {
		return nil, err
	}
	right, err := n.right.eval(properties)
	switch {
	case err != nil:
		return nil, err
	case left == right:
		return true, nil
	case left == nil:
		return nil, nil
	case right == nil:
		return false, nil
	}
	c, err := compare(left, right)
	return c == 0, err
}

// newComparison returns a comparison with <, <=, > or >=, or an error if an operand cannot be a number.
func newComparison(op string, left, right node) (node, error) {
	for _, n := range []node{left, right} {
		switch n := n.(type) {
		case property, unaryMinus:
		case literal:
			if _, ok := asNumber(n.value); ok {
				continue
			}
			return nil, fmt.Errorf("the operators <, <=, > and >= need numbers, found %v", n.value)
		default:
			return nil, errors.New("the operators <, <=, > and >= need numbers, found a boolean")
		}
	}
	return comparison{op, left, right}, nil
}

func (n comparison) eval(properties map[string]string) (any, error) {
	left, err := n.left.eval(properties)
	if err != nil || left == nil {
		return nil, err
	}
	right, err := n.right.eval(properties)
	if err != nil || right == nil {
		return nil, err
	}
	l, leftText := left.(string)
	r, rightText := right.(string)
	if leftText && rightText {
		var err1, err2 error
		left, err1 = parseFloat(l)
		right, err2 = parseFloat(r)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
	}
	c, err := compare(left, right)
	if err != nil {
		return nil, err
	}
	switch n.op {
	case "<":
		return c < 0, nil
	case "<=":
		return c <= 0, nil
	case ">":
		return c > 0, nil
	}
	return c >= 0, nil
}

func (n inList) eval(properties map[string]string) (any, error) {
	v, ok := properties[string(n.operand)]
	if !ok {
		return nil, nil
	}
	return slices.Contains(n.values, v) != n.isNegated, nil
}

func (n textSearch) eval(properties map[string]string) (any, error) {
	v, err := n.operand.eval(properties)
	s, ok := v.(string)
	if err != nil || !ok || n.substring == "" {
		return false, err
	}
	return n.match(s, n.substring) != n.isNegated, nil
}

// compare returns the order of two values. If only one of them is a text, the text is parsed as the
// type of the other one.
func compare(a, b any) (int, error) {
	s, aText := a.(string)
	t, bText := b.(string)
	switch {
	case aText && bText:
		return cmp.Compare(s, t), nil
	case aText:
		return compareText(s, b)
	case bText:
		c, err := compareText(t, a)
		return -c, err
	}
	x, okX := asNumber(a)
	y, okY := asNumber(b)
	if okX && okY {
		return cmp.Compare(x, y), nil
	}
	if a == b {
		return 0, nil
	}
	return -1, nil
}

func compareText(s string, with any) (int, error) {
	switch v := with.(type) {
	case bool:
		if strings.EqualFold(s, "true") == v {
			return 0, nil
		}
		return -1, nil
	case int64:
		n, err := strconv.ParseInt(s, 10, 64)
		return cmp.Compare(n, v), err
	case float64:
		f, err := parseFloat(s)
		return cmp.Compare(f, v), err
	}
	return -1, nil
}

func parseFloat(s string) (float64, error) { return strconv.ParseFloat(strings.TrimSpace(s), 64) }

func asNumber(v any) (float64, bool) {
	switch v := v.(type) {
	case int64:
		return float64(v), true
	case float64:
		return v, true
	}
	return 0, false
}
