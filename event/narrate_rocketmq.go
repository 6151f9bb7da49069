package event

import "fmt"

func rocketMQRetry(e Event) string {
	return fmt.Sprintf("RocketMQ group %v failed to process message %v: retry %v follows in %v", e.get("group"), e.get("message"), e.get("attempts"), e.get("delay"))
}

func rocketMQDeadLetter(e Event) string {
	return fmt.Sprintf("RocketMQ group %v gave up on message %v after %s: it is now in %s",
		e.get("group"), e.get("message"), e.count("attempts", "attempt", "attempts"), e.partition())
}

func rocketMQCheckBack(e Event) string {
	return fmt.Sprintf("the RocketMQ gateway asks a producer of group %v whether to commit message %v for %s (check-back %v)",
		e.get("group"), e.get("message"), e.partition(), e.get("check"))
}

func rocketMQAbandoned(e Event) string {
	return fmt.Sprintf("RocketMQ group %v has not decided message %v for %s after %s: it is now in TRANS_CHECK_MAX_TIME_TOPIC",
		e.get("group"), e.get("message"), e.partition(), e.count("checks", "check-back", "check-backs"))
}

func rocketMQSubscriptionsDiffer(e Event) string {
	subscription := func(key string) string {
		if e.Data[key] == "" {
			return "does not subscribe to it"
		}
		return fmt.Sprintf("subscribes to the tags %v", e.get(key))
	}
	return fmt.Sprintf("the members of RocketMQ group %v disagree about %s, so the group misses messages: %v %s, and %v %s; give each subscription its own group",
		e.get("group"), e.Topic, e.get("client"), subscription("tags"), e.get("other"), subscription("otherTags"))
}

func rocketMQBatchFlag(e Event) string {
	return fmt.Sprintf("client %v sends a batch with batch=%v, which RocketMQ would store as one unreadable message; "+
		"send the messages one by one", e.get("client"), e.get("flag"))
}

func rocketMQNoVIPPort(e Event) string {
	return fmt.Sprintf("the RocketMQ gateway cannot listen on its VIP port %v (%v); "+
		"Java clients up to 4.4 need -Dcom.rocketmq.sendMessageWithVIPChannel=false", e.get("port"), e.get("why"))
}
