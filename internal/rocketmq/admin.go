package rocketmq

// The requests of administrative tools, and those of them that concern the whole cluster.

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// adminTimeout is a little less than the five seconds that mqadmin waits.
const adminTimeout = 4500 * time.Millisecond

var adminHandlers = map[int32]func(*conn, context.Context, *request) (*remoting.Frame, error){
	remoting.ClusterInfo:  (*conn).clusterInfo,
	remoting.BrokerStatus: (*conn).brokerStatus,
	remoting.PutValue:     (*conn).namedValue,
	remoting.GetValue:     (*conn).namedValue,
	remoting.DeleteValue:  (*conn).namedValue,

	remoting.CreateTopic:       (*conn).updateTopic,
	remoting.DeleteTopic:       (*conn).deleteTopic,
	remoting.DeleteRoute:       (*conn).deleteRoute,
	remoting.ListTopics:        (*conn).listTopics,
	remoting.ListClusterTopics: (*conn).listTopics,
	remoting.TopicConfig:       (*conn).topicConfig,
	remoting.AllTopicConfigs:   (*conn).allTopicConfigs,
	remoting.TopicStatus:       (*conn).topicStatus,
	remoting.EarliestTime:      (*conn).earliestTime,
	remoting.ViewMessage:       (*conn).viewMessage,
	remoting.QueryByKey:        (*conn).queryByKey,

	remoting.UpdateGroup:         (*conn).updateGroup,
	remoting.DeleteGroup:         (*conn).deleteGroup,
	remoting.GroupConfig:         (*conn).groupConfig,
	remoting.AllGroupConfigs:     (*conn).allGroupConfigs,
	remoting.GroupsOfTopic:       (*conn).groupsOfTopic,
	remoting.ConsumerConnections: (*conn).consumerConnections,
	remoting.ProducerConnections: (*conn).producerConnections,
	remoting.ConsumerProgress:    (*conn).consumerProgress,
	remoting.ResetOffsets:        (*conn).resetOffsets,
}

// An object is a JSON object in a response.
type object = map[string]any

// offsetTable returns a response whose table has a row for each queue. Its keys are objects, which is not valid JSON,
// but is what RocketMQ's tools read. more is appended to the outer object.
func offsetTable[Row any](queues []queue, rows []Row, more string) *remoting.Frame {
	body := []byte(`{"offsetTable":{`)
	for i, q := range queues {
		key, _ := json.Marshal(messageQueue{q.topic, brokerName, remoting.Int32(q.id)}) // strings and numbers always have an encoding
		row, _ := json.Marshal(rows[i])
		if i > 0 {
			body = append(body, ',')
		}
		body = fmt.Appendf(body, "%s:%s", key, row)
	}
	return &remoting.Frame{Body: fmt.Appendf(body, "}%s}", more)}
}

func queuesOf(topic string, count int32) (all []queue) {
	for id := range count {
		all = append(all, queue{topic, id})
	}
	return all
}

// rowsOf returns a row for each queue. It asks about several queues at once.
func rowsOf[Row any](queues []queue, row func(queue) (Row, error)) ([]Row, error) {
	rows, errs := make([]Row, len(queues)), make([]error, parallelReads)
	var readers sync.WaitGroup
	for first := range min(len(queues), parallelReads) {
		readers.Go(func() {
			for i := first; i < len(queues) && errs[first] == nil; i += parallelReads {
				rows[i], errs[first] = row(queues[i])
			}
		})
	}
	readers.Wait()
	return rows, cmp.Or(errs...)
}

// sortedNames returns the keys of a map, and never nil, which JSON would write as null.
func sortedNames[V any](m map[string]V) []string {
	return append([]string{}, slices.Sorted(maps.Keys(m))...)
}

func (g *Gateway) rate(f flow) float64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.progress.rate(f, time.Now())
}

func (c *conn) clusterInfo(context.Context, *request) (*remoting.Frame, error) {
	const format = `{"brokerAddrTable":{"` + brokerName + `":` + brokerFormat + `},"clusterAddrTable":{"` + clusterName + `":["` + brokerName + `"]}}`
	return &remoting.Frame{Body: fmt.Appendf(nil, format, c.address())}, nil
}

// brokerStatus returns those of RocketMQ's figures that have a meaning here. The gateway has no thread pools and no page
// cache for which a request could wait, but mqadmin's table needs their figures.
func (c *conn) brokerStatus(context.Context, *request) (*remoting.Frame, error) {
	g := c.g
	g.mu.Lock()
	g.progress.advance(time.Now())
	totals := g.progress.totals
	g.mu.Unlock()
	rate := func(pulled bool) string { return strconv.FormatFloat(g.rate(flow{pulled: pulled}), 'f', 1, 64) }
	return jsonResponse(object{"table": remoting.Fields{
		"brokerActive": "true", "brokerVersionDesc": remoting.VersionName, "brokerVersion": decimal(remoting.Version),
		"bootTimestamp": decimal(g.started.UnixMilli()), "runtime": time.Since(g.started).Round(time.Second).String(),
		"putTps": rate(false), "getTransferredTps": rate(true),
		"msgPutTotalTodayNow": decimal(totals.now.sent), "msgGetTotalTodayNow": decimal(totals.now.pulled),
		"msgPutTotalTodayMorning": decimal(totals.beforeToday.sent), "msgGetTotalTodayMorning": decimal(totals.beforeToday.pulled),
		"msgPutTotalYesterdayMorning": decimal(totals.beforeYesterday.sent),
		"msgGetTotalYesterdayMorning": decimal(totals.beforeYesterday.pulled),
		"sendThreadPoolQueueSize":     strconv.Itoa(len(g.sends)), "waitingMessages": decimal(g.scheduler.size.Load()),
		"sendThreadPoolQueueHeadWaitTimeMills": "0", "pullThreadPoolQueueSize": "0", "pullThreadPoolQueueHeadWaitTimeMills": "0", "pageCacheLockTimeMills": "0",
	}})
}

// namedValue serves the name server's table of values, in which mqadmin notes the topics that are ordered.
func (c *conn) namedValue(ctx context.Context, r *request) (*remoting.Frame, error) {
	key, value := valueKey+url.PathEscape(r.Fields["namespace"])+"/"+r.Fields["key"], r.Fields["value"]
	switch {
	case r.Code == remoting.PutValue:
		return nil, c.g.settings.set(ctx, key, value)
	case r.Code == remoting.DeleteValue:
		return nil, c.g.settings.set(ctx, key, nil)
	case !c.g.settings.get(key, &value):
		return &remoting.Frame{Code: remoting.NotFound, Remark: "the namespace has no such key"}, nil
	}
	return &remoting.Frame{Fields: remoting.Fields{"value": value}}, nil
}
