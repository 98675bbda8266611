// Package metertest provides an OpenTelemetry meter that returns the values of observable
// instruments to tests.
package metertest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"
)

// ErrRefused is the error for creating the instrument [Meter.RefusedCounter].
var ErrRefused = errors.New("no such instrument")

// Meter runs the registered callbacks when [Meter.Collect] is called.
type Meter struct {
	noop.Meter
	RefusedCounter string // name of a counter that cannot be created

	callbacks       []metric.Callback
	rows            map[string]*metricRow // by name
	histogramCounts map[string]int64      // number of values in histograms, by key
}

type counter struct {
	noop.Int64ObservableCounter
	name string
}

type gauge struct {
	noop.Int64ObservableGauge
	name string
}

type upDownCounter struct {
	noop.Int64ObservableUpDownCounter
	name string
}

// recordInstrument records an instrument for [Meter.CheckDocumented].
func (m *Meter) recordInstrument(name, kind, unit string) {
	if m.rows == nil {
		m.rows = map[string]*metricRow{}
	}
	m.rows[name] = &metricRow{kind: kind, unit: unit, attributes: map[string]bool{}}
}

// Int64ObservableCounter implements [metric.Meter].
func (m *Meter) Int64ObservableCounter(name string, opts ...metric.Int64ObservableCounterOption) (metric.Int64ObservableCounter, error) {
	if name == m.RefusedCounter {
		return nil, ErrRefused
	}
	m.recordInstrument(name, "counter", metric.NewInt64ObservableCounterConfig(opts...).Unit())
	return counter{name: name}, nil
}

// Int64ObservableGauge implements [metric.Meter].
func (m *Meter) Int64ObservableGauge(name string, opts ...metric.Int64ObservableGaugeOption) (metric.Int64ObservableGauge, error) {
	m.recordInstrument(name, "gauge", metric.NewInt64ObservableGaugeConfig(opts...).Unit())
	return gauge{name: name}, nil
}

// Int64ObservableUpDownCounter implements [metric.Meter].
func (m *Meter) Int64ObservableUpDownCounter(name string, opts ...metric.Int64ObservableUpDownCounterOption) (metric.Int64ObservableUpDownCounter, error) {
	m.recordInstrument(name, "updowncounter", metric.NewInt64ObservableUpDownCounterConfig(opts...).Unit())
	return upDownCounter{name: name}, nil
}

// Float64Histogram implements [metric.Meter]. [Meter.Collect] returns the number of its values. It is
// not safe for concurrent use.
func (m *Meter) Float64Histogram(name string, opts ...metric.Float64HistogramOption) (metric.Float64Histogram, error) {
	m.recordInstrument(name, "histogram", metric.NewFloat64HistogramConfig(opts...).Unit())
	if m.histogramCounts == nil {
		m.histogramCounts = map[string]int64{}
	}
	return histogram{name: name, meter: m}, nil
}

type histogram struct {
	noop.Float64Histogram
	name  string
	meter *Meter
}

func (h histogram) Record(_ context.Context, _ float64, opts ...metric.RecordOption) {
	o := observer{values: h.meter.histogramCounts, rows: h.meter.rows}
	o.add(h.name, metric.NewRecordConfig(opts).Attributes(), 1)
}

// RegisterCallback implements [metric.Meter].
func (m *Meter) RegisterCallback(f metric.Callback, _ ...metric.Observable) (metric.Registration, error) {
	m.callbacks = append(m.callbacks, f)
	return noop.Registration{}, nil
}

// Collect returns the current values by name and attributes: "name{key=value,…}", without the
// prefix "bluegreen.". If several callbacks observe the same key, it adds the values, as the
// OpenTelemetry SDK does.
func (m *Meter) Collect(ctx context.Context) (map[string]int64, error) {
	o := &observer{values: map[string]int64{}, rows: m.rows}
	maps.Copy(o.values, m.histogramCounts)
	var errs []error
	for _, f := range m.callbacks {
		errs = append(errs, f(ctx, o))
	}
	return o.values, errors.Join(errs...)
}

type observer struct {
	noop.Observer
	values map[string]int64
	rows   map[string]*metricRow
}

func (o *observer) ObserveInt64(i metric.Int64Observable, n int64, opts ...metric.ObserveOption) {
	name := ""
	switch i := i.(type) {
	case counter:
		name = i.name
	case gauge:
		name = i.name
	case upDownCounter:
		name = i.name
	}
	o.add(name, metric.NewObserveConfig(opts).Attributes(), n)
}

func (o *observer) add(name string, set attribute.Set, n int64) {
	var attrs []string
	for _, kv := range set.ToSlice() {
		key := strings.TrimPrefix(string(kv.Key), "bluegreen.")
		attrs = append(attrs, key+"="+kv.Value.String())
		o.rows[name].attributes[key] = true
	}
	o.values[fmt.Sprintf("%s{%s}", strings.TrimPrefix(name, "bluegreen."), strings.Join(attrs, ","))] += n
}
