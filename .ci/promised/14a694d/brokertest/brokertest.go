package brokertest

import (
	"context"
	"io"
	"testing"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/history"
)

func Start(tb TB, opts ...brokersim.Option) *C   { panic(0) }
func Virtual(t *testing.T, f func(t *testing.T)) { panic(0) }

type C struct {
	*brokersim.Cluster
	hidden []int
}

func (*C) Broker(id int32) *brokersim.Broker                                { panic(0) }
func (*C) CheckInvariants()                                                 { panic(0) }
func (*C) CreateTopic(name string, partitions int, rf int, cfg ...string)   { panic(0) }
func (*C) History(group string) *history.Group                              { panic(0) }
func (*C) Leader(topic string, partition int32) *brokersim.Broker           { panic(0) }
func (*C) Must(cond brokersim.Cond)                                         { panic(0) }
func (*C) Partition(topic string, partition int32) brokersim.PartitionState { panic(0) }
func (*C) Unruly(groups ...string)                                          { panic(0) }

type TB interface {
	ArtifactDir() string
	Cleanup(func())
	Context() context.Context
	Failed() bool
	Fatalf(string, ...any)
	Helper()
	Logf(string, ...any)
	Name() string
	Output() io.Writer
}
