package history

import (
	"time"
)

type Began int

type Group struct {
	hidden []int
}

func (*Group) Broken() []error                                   { panic(0) }
func (*Group) Expired(id string, at time.Time)                   { panic(0) }
func (*Group) Join(name string) *Member                          { panic(0) }
func (*Group) Reset(topic string, partition int32, offset int64) { panic(0) }

type Member struct {
	hidden []int
}

func (*Member) Assigned(id string, generation int32, partitions map[string][]int32) { panic(0) }
func (*Member) Committed(began Began, topic string, partition int32, offset int64)  { panic(0) }
func (*Member) Committing() Began                                                   { panic(0) }
func (*Member) Delivered(topic string, partition int32, offset int64)               { panic(0) }
func (*Member) Left()                                                               { panic(0) }
func (*Member) Revoked(partitions map[string][]int32)                               { panic(0) }
