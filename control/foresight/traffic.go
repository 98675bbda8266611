package foresight

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"time"
	"unicode"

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

// maxLine and maxRequests limit the size of a recording.
const (
	maxLine     = 64 << 10
	maxRequests = 1_000_000
)

// ReadTraffic reads a recording. An error contains the line number.
func ReadTraffic(in io.Reader) ([]Request, error) {
	var all []Request
	ahead := bufio.NewReader(in)
	n := skipSpace(ahead)
	if first, _ := ahead.Peek(1); string(first) == "[" { // one JSON list, as other tools write it
		return readList(ahead)
	}
	lines := bufio.NewScanner(ahead)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		n++
		text := bytes.TrimSpace(lines.Bytes())
		if len(text) == 0 {
			continue
		}
		if len(all) == maxRequests {
			return nil, fmt.Errorf("line %d: more than %d requests", n, maxRequests)
		}
		dec := json.NewDecoder(bytes.NewReader(text))
		for more := 0; more == 0 || dec.More(); more++ { // one line may contain several
			r, err := readRequest(dec, n+more*maxRequests)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", n, err)
			}
			all = append(all, r)
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return nil, fmt.Errorf("line %d: longer than %d KiB: want one request a line", n+1, maxLine>>10)
	} else if err != nil {
		return nil, fmt.Errorf("line %d: %w", n+1, err)
	}
	return all, nil
}

// skipSpace skips white space and a byte order mark. It returns the number of skipped lines.
func skipSpace(in *bufio.Reader) (lines int) {
	for {
		r, _, err := in.ReadRune()
		switch {
		case err != nil:
			return lines // the next read returns the error again
		case r == '\n':
			lines++
		case r != '\ufeff' && !unicode.IsSpace(r):
			_ = in.UnreadRune() // never fails after ReadRune
			return lines
		}
	}
}

// readRequest reads the n-th request of a recording.
func readRequest(dec *json.Decoder, n int) (r Request, err error) {
	dec.DisallowUnknownFields()
	if err := dec.Decode(&r); err != nil {
		return r, fmt.Errorf("%w; want such as {\"seed\": 7, \"user\": \"ann\", \"attributes\": {\"user-id\": \"ann\"}, \"calls\": [\"order\"]}", err)
	}
	if r.Seed == nil {
		seed := uint32(rand.New(rand.NewPCG(uint64(n), 0)).Uint64() >> 32)
		r.Seed = &seed
	}
	return r, nil
}

// readList reads requests from one JSON list.
func readList(in io.Reader) (all []Request, err error) {
	dec := json.NewDecoder(in)
	if _, err := dec.Token(); err != nil {
		return nil, err
	}
	for dec.More() {
		if len(all) == maxRequests {
			return nil, fmt.Errorf("more than %d requests", maxRequests)
		}
		r, err := readRequest(dec, len(all)+1)
		if err != nil {
			return nil, fmt.Errorf("request %d: %w", len(all)+1, err)
		}
		all = append(all, r)
	}
	_, err = dec.Token() // the closing bracket
	return all, err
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
