package toolbar

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	minISRCommand = "topic min.insync.replicas "
	alterTimeout  = 5 * time.Second
)

// setMinISR sets min.insync.replicas of the toolbar's topic, as kafka-configs would.
func (cs *Clients) setMinISR(value string) error {
	if err := cs.createTopic(); err != nil {
		return err
	}
	replicas := len(cs.c.Partition(topic, 0).Assigned)
	n, err := strconv.Atoi(value)
	if err != nil || n < 1 || n > replicas {
		return fmt.Errorf("min.insync.replicas cannot be %.20q; choose a number from 1 to %d, the replication factor of %s", value, replicas, topic)
	}
	if err := cs.alterTopic("min.insync.replicas", value); err != nil {
		return fmt.Errorf("min.insync.replicas was not set, which needs a running broker and an active coordinator: %w", err)
	}
	cs.report(fmt.Sprintf("The topic %s now has min.insync.replicas=%d", topic, n),
		fmt.Sprintf("A leader accepts a write with acks=all only while its ISR has at least %d of the %d replicas.", n, replicas))
	return nil
}

func (cs *Clients) alterTopic(name, value string) error {
	ctx, cancel := context.WithTimeout(context.Background(), alterTimeout)
	defer cancel()
	link := cs.c.Operator("toolbar")
	client, err := kgo.NewClient(kgo.WithContext(ctx), kgo.SeedBrokers(link.Addrs()...), kgo.Dialer(link.Dial))
	if err != nil {
		return err
	}
	defer client.Close()
	resp, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}}).RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Resources[0].ErrorCode)
}
