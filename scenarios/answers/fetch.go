package answers

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

func fetch() []Case {
	inSession := func(id, epoch int32, req *kmsg.FetchRequest) *kmsg.FetchRequest {
		req.SessionID, req.SessionEpoch = id, epoch
		return req
	}
	return []Case{
		{Name: "fetch", Timed: true, Given: append(topic("log"), produceRequest("log", batchtest.NewBatch("a", "b"))), Ask: requests(fetchRequest("log", 0, -1))},
		{Name: "fetch at the end", Timed: true, Ask: requests(fetchRequest("log", 2, -1))},
		{Name: "fetch without partitions", Timed: true, Ask: requests(readNothing())},
		{Name: "fetch beyond the end", Timed: true, Ask: requests(fetchRequest("log", 3, -1))},
		{Name: "fetch below 0", Timed: true, Ask: requests(fetchRequest("log", -5, -1))},
		{Name: "fetch with an old leader epoch, and with one that is to come", Timed: true, Ask: requests(fetchRequest("log", 0, 7), fetchRequest("log", 2, 7))},
		{Name: "fetch from an unknown topic", Timed: true, Ask: requests(fetchRequest("nothing", 0, -1))},
		{Name: "fetch from an unknown topic id", Timed: true, Ask: requests(readID())},
		{Name: "fetch in a session that does not exist", Timed: true, Ask: requests(inSession(7, 1, fetchRequest("log", 0, -1)))},
		{Name: "fetch that ends a session that does not exist", Timed: true, Ask: requests(inSession(7, -1, readNothing()))},

		{Name: "ListOffsets of the start, the end, the newest record, and what only newer Kafkas know", Ask: requests(
			listOffsets("log", 0, -2), listOffsets("log", 0, -1), listOffsets("log", 0, -3), listOffsets("log", 0, -4), listOffsets("log", 0, -5), listOffsets("log", 0, -7))},
		{Name: "ListOffsets by time", Ask: requests(listOffsets("log", 0, 0), listOffsets("log", 0, batchtest.Timestamp), listOffsets("log", 0, batchtest.Timestamp+1))},
		{Name: "ListOffsets of an unknown partition, and of an unknown topic", Ask: requests(listOffsets("log", 7, -1), listOffsets("log", -1, -1), listOffsets("nothing", 0, -1))},
		{Name: "ListOffsets with a leader epoch that is to come", Ask: requests(inEpoch(7, listOffsets("log", 0, -1)))},
		{Name: "ListOffsets of one partition twice", Ask: requests(withDuplicatePartition(listOffsets("log", 0, -1)))},
	}
}

func readID() *kmsg.FetchRequest {
	req := fetchRequest("", 0, -1)
	req.Version, req.Topics[0].TopicID = 13, someID
	return req
}

func inEpoch(epoch int32, req *kmsg.ListOffsetsRequest) *kmsg.ListOffsetsRequest {
	req.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch
	return req
}

func withDuplicatePartition(req *kmsg.ListOffsetsRequest) *kmsg.ListOffsetsRequest {
	req.Topics[0].Partitions = append(req.Topics[0].Partitions, req.Topics[0].Partitions[0])
	return req
}
