package fields

import (
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

var (
	durationType = reflect.TypeFor[time.Duration]()
	timeType     = reflect.TypeFor[time.Time]()
)

// checkScalar checks a single value.
func (w *validator) checkScalar(n *yaml.Node, t reflect.Type, at fieldPosition) {
	if t.Kind() == reflect.Interface {
		return
	}
	if n.Kind != yaml.ScalarNode {
		w.addProblem(n, at, newWrongKindError(n, textWantScalar.New()))
		return
	}
	if n.ShortTag() == "!!binary" {
		w.addProblem(n, at, textBinary.NewError(value.Shorten(n.Value)))
		return
	}
	if w.mode.Typed && (t.Kind() != reflect.String || at.inputTag == "name" || shapeOf(t).decodesText) {
		n.Value = strings.TrimSpace(n.Value)
	}
	var err error
	switch {
	case t == durationType && at.inputTag == "auto":
		err = w.checkDurationOrAuto(n)
	case t == durationType:
		err = w.checkDuration(n)
	case t == timeType:
		err = w.checkTime(n)
	case shapeOf(t).decodesText:
		err = n.Decode(reflect.New(t).Interface())
	case t.Kind() == reflect.Bool:
		err = w.checkBool(n)
	case reflect.Int <= t.Kind() && t.Kind() <= reflect.Uintptr:
		if at.inputTag == "percent" && w.mode.Typed {
			n.Value = strings.TrimSpace(strings.TrimSuffix(n.Value, "%"))
			n.Tag = ""
		}
		err = w.checkInteger(n, t)
	case t.Kind() == reflect.Float32 || t.Kind() == reflect.Float64:
		err = w.checkFloat(n, at)
	}
	if err != nil {
		w.addProblem(n, at, err)
	}
}

// setScalar replaces a value with the form that the decoder expects.
func setScalar(n *yaml.Node, tag, text string) { n.Tag, n.Value, n.Style = tag, text, 0 }

func (w *validator) checkDuration(n *yaml.Node) error {
	d, err := time.ParseDuration(n.Value)
	if err != nil || n.ShortTag() != "!!str" {
		d, err = value.Duration(n.Value)
		if err == nil && !w.mode.Typed {
			err = textOtherDurationForm.NewError(value.Shorten(n.Value), d.String())
		}
	}
	if err == nil {
		setScalar(n, "!!str", d.String())
	}
	return err
}

// Auto is the value of a duration with the tag input:"auto" that is written as auto.
const Auto = time.Duration(math.MinInt64)

func (w *validator) checkDurationOrAuto(n *yaml.Node) error {
	if strings.EqualFold(n.Value, "auto") {
		setScalar(n, "!!str", Auto.String())
		return nil
	}
	err := w.checkDuration(n)
	if err != nil && !strings.ContainsAny(n.Value, "0123456789") {
		return textNotHold.NewError(value.Shorten(n.Value), value.Meant(n.Value, "auto"))
	}
	return err
}

func (w *validator) checkTime(n *yaml.Node) error {
	if n.ShortTag() == "!!timestamp" {
		return nil
	}
	t, err := value.Time(n.Value)
	if err != nil {
		return err
	}
	if _, strict := time.Parse(time.RFC3339Nano, n.Value); strict != nil && !w.mode.Typed {
		return textOtherTimeForm.NewError(value.Shorten(n.Value), t.Format(time.RFC3339Nano))
	}
	setScalar(n, "!!timestamp", t.Format(time.RFC3339Nano))
	return nil
}

func (w *validator) checkBool(n *yaml.Node) error {
	b, err := value.Bool(n.Value)
	if err != nil {
		return err
	}
	if n.ShortTag() == "!!str" && n.Style != 0 && !w.mode.Typed {
		return textQuotedValue.NewError(value.Shorten(n.Value), strconv.FormatBool(b))
	}
	setScalar(n, "!!bool", strconv.FormatBool(b))
	return nil
}

func (w *validator) checkInteger(n *yaml.Node, t reflect.Type) error {
	tag, i := n.ShortTag(), int64(0)
	if tag == "!!int" {
		digits := strings.TrimLeft(n.Value, "+-")
		if err := n.Decode(&i); err != nil {
			return textTooLarge.NewError(value.Shorten(n.Value))
		}
		if decimal, err := strconv.ParseInt(n.Value, 10, 64); len(digits) > 1 && digits[0] == '0' && err == nil && decimal != i {
			return textOctal.NewError(value.Shorten(n.Value), i, decimal)
		}
	} else {
		var err error
		if i, err = value.Whole(n.Value); err != nil {
			return err
		}
		if tag == "!!str" && !w.mode.Typed {
			return textQuotedValue.NewError(value.Shorten(n.Value), strconv.FormatInt(i, 10))
		}
	}
	v := reflect.New(t).Elem()
	if signed := v.CanInt(); signed && v.OverflowInt(i) || !signed && (i < 0 || v.OverflowUint(uint64(i))) {
		return textOutOfRange.NewError(value.Shorten(n.Value))
	}
	setScalar(n, "!!int", strconv.FormatInt(i, 10))
	return nil
}

func (w *validator) checkFloat(n *yaml.Node, at fieldPosition) error {
	if tag := n.ShortTag(); tag == "!!int" || tag == "!!float" && !strings.ContainsAny(n.Value, "nN") {
		return nil
	}
	read := value.Number
	if at.inputTag == "percent" {
		read = value.Percent
	}
	f, err := read(n.Value)
	if err != nil {
		return err
	}
	if !w.mode.Typed {
		return textStringValue.NewError(value.Shorten(n.Value), strconv.FormatFloat(f, 'f', -1, 64))
	}
	setScalar(n, "!!float", strconv.FormatFloat(f, 'f', -1, 64))
	return nil
}
