package simulation

// This file adds the RocketMQ gateway to a run, with producers and a consumer group that speak its protocol.

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

const (
	rocketTopic, rocketQueues = "rocket", 2
	rocketGroup               = "rocket-group" // of the producers, and of the consumers
	rocketRetryTopic          = "%RETRY%" + rocketGroup
)

// rocketMQ describes the workload of the gateway.
type rocketMQ struct {
	Producers  int
	Rest       time.Duration // the average pause between two sends of a producer
	RetryDelay time.Duration
}

// WithRocketMQ adds the RocketMQ gateway to a plan, generated from the same seed. Producers send plain, delayed and half
// messages, and a group consumes them and sends some back. The gateway is killed now and then.
func (p Plan) WithRocketMQ() Plan {
	r := rand.New(rand.NewPCG(p.Seed, 57))
	p.rocketMQ = &rocketMQ{Producers: 1 + r.IntN(3), Rest: millis(r, 40, 300), RetryDelay: millis(r, 10, 1000)}
	p.OffsetsPartitions = max(p.OffsetsPartitions, 1)
	if r.IntN(4) > 0 {
		p.Faults = append(slices.Clone(p.Faults), rocketMQFaults[0].name)
	}
	return p
}

func (w *rocketMQ) options() []brokersim.Option {
	return []brokersim.Option{
		brokersim.RocketMQ(0), brokersim.RocketMQDelayLevels(w.RetryDelay), brokersim.RocketMQCheckBack(time.Second, 5*time.Second),
		brokersim.Topic(rocketTopic, rocketQueues, 3), brokersim.BrokerConfig("transaction.state.log.num.partitions=1"),
	}
}

var rocketMQFaults = []fault{{"kill-gateway", "kill the gateway", killGateway, fullDuration / 4}}

func killGateway(d *injection) error {
	if err := d.run.cluster.RocketMQ().Kill(); err != nil {
		return err
	}
	d.Hold()
	if err := d.run.cluster.RocketMQ().Start(); err != nil && d.run.ctx.Err() == nil {
		d.run.errorf("starting the gateway again: %w", err)
	}
	return nil
}

// startRocketMQ starts the workload. Its producers stop with faults. finish waits until the group has processed every
// acknowledged message, and reports the violations.
func (r *run) startRocketMQ(faults context.Context) (finish func()) {
	if r.plan.rocketMQ == nil {
		return func() {}
	}
	h := &rocketHistory{messages: map[string]*rocketMessage{}}
	working, stop := context.WithCancel(r.ctx)
	var producers, others sync.WaitGroup
	for i := range r.plan.rocketMQ.Producers {
		producers.Go(func() { r.sendToGateway(faults, h, i) })
	}
	others.Go(func() { r.answerCheckBacks(working, h) })
	for id := range rocketQueues {
		others.Go(func() { r.consumeFromGateway(working, h, rocketTopic, id) })
	}
	others.Go(func() { r.consumeFromGateway(working, h, rocketRetryTopic, 0) })
	return func() {
		producers.Wait()
		for deadline := time.Now().Add(recoveryTimeout); len(h.lost()) > 0 && time.Now().Before(deadline); {
			if clock.Sleep(working, 200*time.Millisecond) != nil {
				break
			}
		}
		stop()
		others.Wait()
		if r.ctx.Err() == nil {
			r.readQueuesOfGateway(h)
			for _, err := range h.check() {
				r.errorf("%w", err)
			}
		}
	}
}

// sendToGateway sends each message once, so none may be stored twice. When ctx has ended, it goes on until a send succeeds.
func (r *run) sendToGateway(ctx context.Context, h *rocketHistory, producer int) {
	rng, cl := rand.New(rand.NewPCG(r.plan.Seed, 570+uint64(producer))), &rocketClient{run: r}
	defer cl.close()
	deadline := time.Now().Add(r.plan.Length + recoveryTimeout)
	for i, done := 0, false; !done && clock.Sleep(r.ctx, randomDuration(rng, 0, 2*r.plan.rocketMQ.Rest)) == nil; i++ {
		if time.Now().After(deadline) {
			r.errorf("the RocketMQ gateway has acknowledged no message of producer %d since the faults ended", producer)
			return
		}
		id := fmt.Sprint(producer, "-", i)
		m, p := rocketMessage{failures: pickRandom[int32](rng, 0, 0, 0, 1, 2)}, remoting.Properties{"UNIQ_KEY": id}
		switch rng.IntN(3) {
		case 0:
			m.due = time.Now().Add(millis(rng, 1, 3000)).Truncate(time.Millisecond)
			p["TIMER_DELIVER_MS"] = fmt.Sprint(m.due.UnixMilli())
		case 1:
			p["TRAN_MSG"], p["PGROUP"], m.outcome = "true", rocketGroup, pickRandom(rng, remoting.Commit, remoting.Commit, remoting.Rollback)
		}
		h.sent(id, m)
		resp := cl.call(remoting.Send, remoting.Fields{"topic": rocketTopic, "queueId": strconv.Itoa(rng.IntN(rocketQueues)), "properties": p.Encode()}, id)
		if resp == nil || resp.Code != remoting.Success {
			continue
		}
		h.update(id, func(m *rocketMessage) { m.acknowledged = true })
		done = ctx.Err() != nil
		if m.outcome != 0 && rng.IntN(2) == 0 { // otherwise a check-back has to ask
			cl.decide(resp.Fields["queueOffset"], m.outcome)
		}
	}
}

func (r *run) answerCheckBacks(ctx context.Context, h *rocketHistory) {
	listener, decider := &rocketClient{run: r}, &rocketClient{run: r}
	defer listener.close()
	defer decider.close()
	for clock.Sleep(ctx, 300*time.Millisecond) == nil {
		listener.call(remoting.Heartbeat, nil, `{"clientID":"producer","producerDataSet":[{"groupName":"`+rocketGroup+`"}]}`)
		for _, checkBack := range listener.requests {
			h.update(checkBack.Fields["msgId"], func(m *rocketMessage) { m.checkBacks++ })
			decider.decide(checkBack.Fields["tranStateTableOffset"], h.outcome(checkBack.Fields["msgId"]))
		}
		listener.requests = nil
	}
}

// consumeFromGateway consumes one queue. After an error it continues at the committed offset, like a new member.
func (r *run) consumeFromGateway(ctx context.Context, h *rocketHistory, topic string, queue int) {
	cl := &rocketClient{run: r}
	defer cl.close()
	for clock.Sleep(ctx, 200*time.Millisecond) == nil {
		cl.call(remoting.Route, remoting.Fields{"topic": topic}, "") // creates the retry topic
		resp := cl.call(remoting.QueryOffset, queueFields(topic, queue), "")
		if resp == nil || resp.Code != remoting.Success {
			continue
		}
		for offset, ok := resp.Fields["offset"], true; ok && ctx.Err() == nil; {
			var messages []remoting.Message
			messages, offset, ok = cl.pull(topic, queue, offset, true)
			for _, m := range messages {
				if ok && h.delivered(m, time.Now()) { // like a listener that has changed the topic, it names another one
					resp := cl.call(remoting.SendBack, remoting.Fields{"group": rocketGroup, "offset": fmt.Sprint(m.Physical), "originTopic": "idle"}, "")
					ok = resp != nil && resp.Code == remoting.Success
				}
			}
		}
	}
}

// readQueuesOfGateway reads what the queues have in the end.
func (r *run) readQueuesOfGateway(h *rocketHistory) {
	cl := &rocketClient{run: r}
	defer cl.close()
	deadline := time.Now().Add(recoveryTimeout)
	for queue := range rocketQueues {
		for offset := "0"; ; {
			messages, next, ok := cl.pull(rocketTopic, queue, offset, false)
			for _, m := range messages {
				h.update(string(m.Body), func(m *rocketMessage) { m.copies++ })
			}
			if ok && next == offset {
				break
			} else if ok {
				offset = next
			} else if time.Now().After(deadline) || clock.Sleep(r.ctx, 200*time.Millisecond) != nil {
				r.errorf("RocketMQ queue %d cannot be read at offset %s after the last fault was healed", queue, offset)
				return
			}
		}
	}
}
