package preview

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/jsonstream"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Request is one recorded request from outside. A recording contains one JSON object per line.
type Request struct {
	// Seed identifies the request, as in the trail that it carried. In a recording without seeds,
	// each request gets its own.
	Seed *uint32 `json:"seed,omitempty"`
	// User is the sender of the request; "" if unknown.
	User string `json:"user,omitempty"`
	// Attributes contains the attributes that are known at the root, for the channel's key and
	// entry rules.
	Attributes map[string]string `json:"attributes,omitempty"`
	// At is the time at which the request began, for rules that depend on the time.
	At time.Time `json:"at,omitzero"`
	// Calls lists the services that the request passes, each of which calls the next one; empty:
	// all services of the channel, in its order.
	Calls []string `json:"calls,omitempty"`
}

// Limits of a recording.
const (
	maxRequestSize = 64 << 10 // bytes
	maxRequests    = 1_000_000
)

const exampleRequest = `{"seed": 7, "user": "ann", "attributes": {"user-id": "ann"}, "calls": ["order"]}`

// ReadTraffic reads a recording: JSON objects, one after the other or in one list. An error contains
// the field and the line at which its request begins.
func ReadTraffic(in io.Reader) ([]Request, error) {
	r := trafficReader{decoder: jsonstream.New(text.NewReader(in), maxRequestSize)}
	var err error
	for err == nil {
		if r.isList = r.decoder.Next() == '['; r.isList {
			err = r.decoder.List(r.readRequest)
		} else {
			err = r.readRequest()
		}
	}
	if errors.Is(err, io.EOF) {
		return r.requests, nil
	}
	if _, hasLine := errors.AsType[*sdk.FieldError](err); hasLine {
		return nil, err
	}
	if _, syntax := errors.AsType[*json.SyntaxError](err); syntax || errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("not valid JSON (%w): want requests such as %s", err, exampleRequest)
	} else if errors.Is(err, jsonstream.ErrTooLarge) {
		err = fmt.Errorf("the request is %w", err)
	}
	return nil, &sdk.FieldError{Line: r.decoder.NextLine(), Err: err}
}

// trafficReader is the state while a recording is read.
type trafficReader struct {
	decoder     *jsonstream.Decoder
	requests    []Request
	timeParser  value.Times
	isList      bool
	lineNumber  int // of the last request
	indexInLine int // number of requests before the last one on its line
}

// readRequest reads the next request.
func (r *trafficReader) readRequest() error {
	var raw json.RawMessage
	if err := r.decoder.Decode(&raw); err != nil {
		return err
	}
	line := r.decoder.Line(r.decoder.InputOffset() - int64(len(raw)))
	if r.indexInLine++; line != r.lineNumber {
		r.lineNumber, r.indexInLine = line, 0
	}
	if len(r.requests) == maxRequests {
		return &sdk.FieldError{Line: line, Err: fmt.Errorf("more than the limit of %d requests: use a part of the recording", maxRequests)}
	}
	request, field, err := parseRequest(raw, &r.timeParser)
	if err != nil {
		if r.indexInLine > 0 {
			err = fmt.Errorf("%w (request %d of the line)", err, r.indexInLine+1)
		}
		return &sdk.FieldError{Line: line, Field: field, Err: err}
	}
	if request.Seed == nil { // the position in the file determines the seed
		position := line + r.indexInLine*maxRequests
		if r.isList {
			position = len(r.requests) + 1
		}
		request.Seed = new(uint32(rand.New(rand.NewPCG(uint64(position), 0)).Uint64() >> 32))
	}
	r.requests = append(r.requests, request)
	return nil
}

// parseRequest parses valid JSON. If it fails, it returns the name of the wrong field.
func parseRequest(raw json.RawMessage, times *value.Times) (r Request, field string, err error) {
	members, isObject := parseObject(raw)
	if !isObject {
		return r, "", &value.Error{Value: string(raw), Cause: "is not a request", Want: "a value such as " + exampleRequest}
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if err := r.setField(name, members[name], times); err != nil {
			return r, name, err
		}
	}
	return r, "", nil
}

// parseObject returns the members of a JSON object.
func parseObject(raw json.RawMessage) (members map[string]json.RawMessage, isObject bool) {
	err := json.Unmarshal(raw, &members)
	return members, err == nil && members != nil
}

// setField sets a field. null and an empty text leave it empty.
func (r *Request) setField(name string, raw json.RawMessage, times *value.Times) error {
	field, err := value.Word(name, "a field of a request", "seed", "user", "attributes", "at", "calls")
	switch {
	case err != nil || string(raw) == "null" || string(raw) == `""`:
		return err
	case field == "attributes":
		r.Attributes, err = parseAttributes(raw)
		return err
	case field == "calls":
		var calls []string // a pointer into r would move each request to the heap
		if json.Unmarshal(raw, &calls) != nil || slices.Contains(calls, "") {
			return &value.Error{Value: string(raw), Cause: "is not a list of services", Want: `one such as ["order", "payment"]`}
		}
		r.Calls = calls
		return nil
	}
	scalar, err := parseScalar(raw)
	switch {
	case err != nil:
	case field == "user":
		r.User = scalar
	case field == "at":
		r.At, err = times.Parse(scalar)
	default:
		seed, bad := value.Whole(scalar)
		if r.Seed = new(uint32(seed)); bad != nil || seed < 0 || seed > math.MaxUint32 {
			err = &value.Error{Value: scalar, Cause: "is not a valid routing seed", Want: fmt.Sprint("a whole number from 0 to ", uint32(math.MaxUint32))}
		}
	}
	return err
}

// parseAttributes parses an object with single values. An attribute with the value null is missing.
func parseAttributes(raw json.RawMessage) (map[string]string, error) {
	members, isObject := parseObject(raw)
	if !isObject {
		return nil, &value.Error{Value: string(raw), Cause: "is not an object", Want: `one such as {"user-id": "ann"}`}
	}
	all := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		scalar, err := parseScalar(members[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if string(members[name]) != "null" {
			all[name] = scalar
		}
	}
	return all, nil
}

// parseScalar returns a string, a number or a boolean as text. A number keeps all its digits.
func parseScalar(raw json.RawMessage) (string, error) {
	switch raw[0] {
	case '{', '[':
		return "", &value.Error{Value: string(raw), Cause: "is not a single value", Want: "a text or a number"}
	case '"':
		var unquoted string
		err := json.Unmarshal(raw, &unquoted)
		return unquoted, err
	}
	return string(raw), nil
}

// Generate returns random requests of the given number of users. The same seed gives the same
// requests. If the channel has a key, that attribute of each request contains the name of the user.
func Generate(ch *sdk.Channel, seed uint64, requests, users int) []Request {
	random := rand.New(rand.NewPCG(seed, uint64(requests)))
	all := make([]Request, requests)
	for i := range all {
		s := random.Uint32()
		all[i] = Request{Seed: &s, User: "user-" + strconv.Itoa(random.IntN(max(users, 1)))}
		if ch.Key != "" {
			all[i].Attributes = map[string]string{ch.Key: all[i].User}
		}
	}
	return all
}
