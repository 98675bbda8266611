package prometheus

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/tsdb/chunks"
	"github.com/prometheus/prometheus/util/annotations"
)

// memoryStorage is a storage for a few series. The engine needs no more, and the real storage takes
// minutes to compile.
type memoryStorage struct {
	series map[uint64]*series // by the hash of their labels
}

type series struct {
	labels  labels.Labels
	samples []chunks.Sample
}

// sample is a value with its time in milliseconds.
type sample struct {
	timeMillis int64
	value      float64
}

func (s sample) T() int64                      { return s.timeMillis }
func (s sample) ST() int64                     { return 0 }
func (s sample) F() float64                    { return s.value }
func (s sample) H() *histogram.Histogram       { return nil }
func (s sample) FH() *histogram.FloatHistogram { return nil }
func (s sample) Type() chunkenc.ValueType      { return chunkenc.ValFloat }
func (s sample) Copy() chunks.Sample           { return s }

func newMemoryStorage() *memoryStorage { return &memoryStorage{series: map[uint64]*series{}} }

func (m *memoryStorage) addSample(ls labels.Labels, at time.Duration, value float64) {
	s := m.series[ls.Hash()]
	if s == nil {
		s = &series{labels: ls}
		m.series[ls.Hash()] = s
	}
	s.samples = append(s.samples, sample{at.Milliseconds(), value})
}

// query evaluates an expression at a time.
func (m *memoryStorage) query(engine *promql.Engine, expr string, at time.Duration) (promql.Vector, error) {
	q, err := engine.NewInstantQuery(context.Background(), m, nil, expr, time.UnixMilli(at.Milliseconds()))
	if err != nil {
		return nil, err
	}
	defer q.Close()
	v, err := q.Exec(context.Background()).Vector()
	return slices.Clone(v), err
}

// Querier implements storage.Queryable.
func (m *memoryStorage) Querier(from, to int64) (storage.Querier, error) {
	return &querier{m, from, to}, nil
}

type querier struct {
	storage          *memoryStorage
	minTime, maxTime int64
}

func (q *querier) Select(_ context.Context, _ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	found := &seriesIterator{index: -1}
	for _, s := range q.storage.series {
		if slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.labels.Get(m.Name)) }) {
			continue
		}
		in := slices.DeleteFunc(slices.Clone(s.samples), func(x chunks.Sample) bool { return x.T() < q.minTime || x.T() > q.maxTime })
		found.series = append(found.series, storage.NewListSeries(s.labels, in))
	}
	slices.SortFunc(found.series, func(a, b storage.Series) int { return labels.Compare(a.Labels(), b.Labels()) })
	return found
}

func (q *querier) LabelValues(context.Context, string, *storage.LabelHints, ...*labels.Matcher) ([]string, annotations.Annotations, error) {
	return nil, nil, nil
}

func (q *querier) LabelNames(context.Context, *storage.LabelHints, ...*labels.Matcher) ([]string, annotations.Annotations, error) {
	return nil, nil, nil
}

func (q *querier) Close() error { return nil }

type seriesIterator struct {
	series []storage.Series
	index  int
}

func (f *seriesIterator) Next() bool                        { f.index++; return f.index < len(f.series) }
func (f *seriesIterator) At() storage.Series                { return f.series[f.index] }
func (f *seriesIterator) Err() error                        { return nil }
func (f *seriesIterator) Warnings() annotations.Annotations { return nil }
