package batch

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Size is a number of processes, or a percentage of the processes of a service. A percentage is
// rounded down.
type Size struct {
	N       int
	Percent bool
}

// Of returns the size as a number of processes. all is the number of processes of the service.
func (s Size) Of(all int) int {
	if s.Percent {
		return all * s.N / 100
	}
	return s.N
}

// String returns the size in the form that UnmarshalText parses.
func (s Size) String() string {
	if s.Percent {
		return strconv.Itoa(s.N) + "%"
	}
	return strconv.Itoa(s.N)
}

// MarshalText returns the same text as String.
func (s Size) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// maxSize limits a number of processes.
const maxSize = 100_000

// UnmarshalText parses a size such as 3 or 25%.
func (s *Size) UnmarshalText(text []byte) error {
	number, percent := strings.CutSuffix(strings.TrimSpace(string(text)), "%")
	n, err := strconv.Atoi(strings.TrimSpace(number))
	if err != nil || n < 0 || n > maxSize || percent && n > 100 {
		return textNotSize.NewError(text)
	}
	*s = Size{n, percent}
	return nil
}

// Sizes has the sizes of the batches, in order. The last size applies to all further batches.
type Sizes []Size

// doubling returns the default sizes: each batch has twice the size of the previous one.
func doubling() Sizes {
	var all Sizes
	for n := 1; n <= maxSize; n *= 2 {
		all = append(all, Size{N: n})
	}
	return all
}

const doublingKeyword = "doubling"

// ParseSizes parses the word doubling, or a list of sizes such as 1,5,25%.
func ParseSizes(text string) (Sizes, error) {
	if strings.EqualFold(strings.TrimSpace(text), doublingKeyword) {
		return doubling(), nil
	}
	var all Sizes
	for _, part := range value.List(text) {
		var s Size
		if err := s.UnmarshalText([]byte(part)); err != nil {
			return nil, textNotSizes.NewError(err, doublingKeyword, value.Meant(part, doublingKeyword))
		}
		all = append(all, s)
	}
	if len(all) == 0 {
		return nil, textNoSize.NewError(text, doublingKeyword)
	}
	return all, all.Validate()
}

// UnmarshalText parses a text as [ParseSizes] does.
func (s *Sizes) UnmarshalText(text []byte) (err error) {
	*s, err = ParseSizes(string(text))
	return err
}

// UnmarshalJSON reads a JSON array. Without this method, package json would accept only a string for UnmarshalText.
func (s *Sizes) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, (*[]Size)(s)) }

var errEmptyBatch = message.DeclareError("value.empty-batch", "sizes: each batch must have at least one process")

// Validate returns an error if a batch has no processes.
func (s Sizes) Validate() error {
	for _, size := range s {
		if size.N <= 0 {
			return errEmptyBatch
		}
	}
	return nil
}

// nextBatchSize returns the size of the next batch. done is the number of processes that have been
// restarted, all that of the service. The batch ends where a batch of the list ends, so the
// result does not depend on how the earlier processes were restarted.
func (s Sizes) nextBatchSize(done, all int) int {
	border := 0
	for i := 0; ; i++ {
		border += max(1, s[min(i, len(s)-1)].Of(all))
		if border > done {
			return border - done
		}
	}
}
