package answers

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// barrierTopic is the topic whose retention.bytes config is set to the number of each barrier.
const barrierTopic = "barrier"

// settle waits for the effects of req that follow its response and would race with the next request: the markers of a
// transaction, or the propagation of a metadata change to the brokers.
func (run *runner) settle(ctx context.Context, req kmsg.Request) error {
	switch kmsg.Key(req.Key()) {
	case kmsg.EndTxn, kmsg.InitProducerID:
		return run.repeat(ctx, listTransactions(".*", "PrepareCommit", "PrepareAbort"), func(resp kmsg.Response) bool {
			return len(resp.(*kmsg.ListTransactionsResponse).TransactionStates) == 0
		})
	case kmsg.DescribeTopicPartitions:
		if _, changed := req.(awaited); !changed {
			return nil
		}
	case kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs,
		kmsg.AlterPartitionAssignments, kmsg.ElectLeaders, kmsg.AlterClientQuotas, kmsg.UnregisterBroker, kmsg.UpdateFeatures,
		kmsg.AlterUserSCRAMCredentials:
	default:
		return nil
	}
	// Two barriers are needed, because a Kafka broker reports a change before it acts on it, but acts on it before it
	// reports the next one.
	if err := run.barrier(ctx); err != nil {
		return err
	}
	return run.barrier(ctx)
}

// barrier writes to the metadata log and waits until every broker has read that far.
func (run *runner) barrier(ctx context.Context) error {
	run.barriers++
	count := strconv.Itoa(run.barriers)
	if err := run.prepare(ctx, incrementalAlter(configChange(onTopic, barrierTopic, "retention.bytes="+count))); err != nil {
		return err
	}
	for id := range run.brokers {
		if err := run.repeat(ctx, to(id, describeConfigsRequest(onTopic, barrierTopic, "retention.bytes")), func(resp kmsg.Response) bool {
			return *resp.(*kmsg.DescribeConfigsResponse).Resources[0].Configs[0].Value == count
		}); err != nil {
			return err
		}
	}
	return nil
}
