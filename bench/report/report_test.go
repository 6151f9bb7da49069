package main

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const threeRuns = `run: 1
goos: linux
cpu: some
promise: kfake, memory: in memory, once
BenchmarkAck/on=memory/net=tcp/system=brokersim-rf1-2   1   5 ns/op   70.0 p50-us   80 p99-us
BenchmarkAck/on=memory/net=tcp/system=kfake-2           1   5 ns/op   100 p50-us
BenchmarkAck/on=memory/net=tcp/system=nothing-2         1   5 ns/op   40 p50-us
PASS
run: 2
BenchmarkAck/on=memory/net=tcp/system=brokersim-rf1-2   1   5 ns/op   10.0 p50-us
--- FAIL: BenchmarkAck/on=memory/net=tcp/system=kfake-2
run: 3
BenchmarkAck/on=memory/net=tcp/system=brokersim-rf1-2   1   5 ns/op   90.0 p50-us   80 p99-us
BenchmarkAck/on=memory/net=tcp/system=kfake-2           1   5 ns/op   90 p50-us
--- SKIP: BenchmarkAck/on=disk/net=tcp/system=kafka-rf3
BenchmarkManyPartitions/partitions=10                   1   3.5 create-ms
BenchmarkManyPartitions/partitions=100-2                1   35 create-ms
`

func sampled(t *testing.T, text string) *samples {
	m, err := parse(strings.NewReader(text))
	require.NoError(t, err)
	return m
}

func parsed(t *testing.T) *results {
	r := &results{entries: map[figure]entry{}}
	r.merge(sampled(t, threeRuns), time.Time{})
	return r
}

func TestRatio_UsesFiguresOfOneRun(t *testing.T) {
	r := sampled(t, threeRuns)
	s := r.ratio(figure{acks + "brokersim-rf1", "p50-us"}, figure{acks + "kfake", "p50-us"})
	require.Equal(t, spread{0.7, 1}, s)
	require.InDelta(t, 0.85, s.median(), 1e-9)
	require.Equal(t, []string{"linux", "some"}, r.machine)
	require.Equal(t, spread{3.5}, r.of(figure{many + "10", "create-ms"}), "with or without a number of cores after it")
}

func TestTheProcessorsFamilyIsPartOfTheMachine(t *testing.T) {
	line := familyLine([]byte("processor\t: 0\ncpu family\t: 23\nmodel\t\t: 1\n\nprocessor\t: 1\ncpu family\t: 23\n"))
	require.Equal(t, []string{"linux", "some", "family 23"}, sampled(t, threeRuns+line).machine)
	require.Empty(t, familyLine([]byte("processor\t: 0\nCPU architecture: 8\n")))
}

func TestResults_MarkMissingFigures(t *testing.T) {
	var page bytes.Buffer
	parsed(t).writeMarkdown(&page)
	require.Contains(t, page.String(), "| one record at a time, RF 1: p50 | 0.85 | 0.70 .. 1.00 | ≤ 0.90 | met | 0.40 |")
	require.Contains(t, page.String(), "| 1 KiB records, disk, compared with Apache Kafka | not measured | | ≥ 3.00 | | |")
	require.Contains(t, page.String(), "| kafka-producer-perf-test | not measured | |  | | |", "a comparison has no target")
	require.Contains(t, page.String(), "| kfake, memory | in memory, once |")
}

func TestPicturesAreXML(t *testing.T) {
	r := parsed(t)
	for name, p := range plots(r) {
		require.Contains(t, order, name)
		d := xml.NewDecoder(bytes.NewReader(p.svg()))
		for {
			if _, err := d.Token(); errors.Is(err, io.EOF) {
				break
			} else {
				require.NoError(t, err, name)
			}
		}
	}
}
