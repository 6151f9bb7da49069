package answers

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerGroups returns the cases for the consumer groups of KIP-848.
func consumerGroups() []Case {
	return slices.Concat(firstConsumer(), invalidHeartbeats(), reconciliation(), subscriptions(), staticConsumers(),
		consumerOffsets(), consumerTransactions(), mixedGroups(), consumerGroupConfigs(), groupVersion())
}

// consumerGroupsWithCommits lists the groups of this file that commit offsets.
var consumerGroupsWithCommits = []string{"848-commits", "848-revoking", "848-transactions", "848-mixed", "848-offsets"}

func firstConsumer() []Case {
	a, b := twoConsumers("848-first")
	authorized := describeConsumerGroups(a.group)
	authorized.IncludeAuthorizedOperations = true
	return []Case{
		{Name: "a consumer joins a new group", Given: slices.Concat(topic("single"), topic(pair), requests(createPartitions(pair, 2, 1), awaitFeature("group.version", 1))),
			Ask: requests(a.join(), a.describe())},
		{Name: "heartbeats that change nothing", Ask: requests(a.keepAlive(thisEpoch), a.owns(thisEpoch, 0, 1), a.full(thisEpoch, 0, 1))},
		{Name: "ConsumerGroupDescribe v0, and with authorized operations", Ask: requests(version(0, describeConsumerGroups(a.group)), authorized)},
		{Name: "ConsumerGroupDescribe of a classic group, an unknown one and an empty id", Ask: requests(describeConsumerGroups("noted", "nothing"), describeConsumerGroups(""))},
		{Name: "ListGroups of consumer groups", Ask: requests(listGroupsOfType("consumer"), listGroupsOfType("Consumer", "stable"), listGroupsOfType("consumer", "Reconciling"))},
		{Name: "DescribeGroups of a consumer group", Ask: requests(describeGroup(a.group), version(6, describeGroup(a.group)))},
		{Name: "DeleteGroups of a consumer group with members", Ask: requests(deleteGroup(a.group))},
		{Name: "a consumer at the wrong broker", Ask: requests(to(2, a.keepAlive(thisEpoch)), to(2, a.describe()))},
		{Name: "a consumer that the group does not know", Ask: requests(b.keepAlive(1), b.full(1), b.leave())},
		{Name: "a consumer of a group that does not exist", Ask: requests(consumer{"nothing", "a"}.keepAlive(1), consumer{"nothing", "a"}.leave())},
		{Name: "a consumer with an epoch from the future", Ask: requests(a.full(thisEpoch+1, 0, 1), a.keepAlive(thisEpoch))},
		{Name: "a known consumer joins again", Ask: requests(a.join(), a.describe())},
		{Name: "the last consumer leaves", Ask: requests(a.leave(), a.describe(), a.keepAlive(thisEpoch), a.leave())},
		{Name: "a consumer joins an empty consumer group", Ask: requests(b.join(), b.leave())},
		{Name: "DeleteGroups of an empty consumer group", Ask: requests(deleteGroup(a.group), a.describe())},
		{Name: "ConsumerGroupHeartbeat v0 without a member id", Ask: requests(version(0, consumer{"848-v0", ""}.join(func(r *consumerHeartbeat) { r.RackID = nil })))},
	}
}

func invalidHeartbeats() []Case {
	a := consumer{"848-invalid", "a"}
	return []Case{
		{Name: "ConsumerGroupHeartbeat without a member id", Ask: requests(a.join(func(r *consumerHeartbeat) { r.MemberID = "" }), version(0, consumer{a.group, ""}.keepAlive(1)))},
		{Name: "ConsumerGroupHeartbeat without a group", Ask: requests(consumer{"", "a"}.join(), consumer{" ", "a"}.join())},
		{Name: "ConsumerGroupHeartbeat with an empty instance id or rack", Ask: requests(a.join(asInstance("")), a.join(func(r *consumerHeartbeat) { r.RackID = new("") }))},
		{Name: "ConsumerGroupHeartbeat with epoch -3, and with -2 but no instance id", Ask: requests(a.keepAlive(-3), a.keepAlive(-2))},
		{Name: "a consumer joins without a rebalance timeout", Ask: requests(a.join(func(r *consumerHeartbeat) { r.RebalanceTimeoutMillis = -1 }))},
		{Name: "a consumer joins without a subscription", Ask: requests(a.join(func(r *consumerHeartbeat) { r.SubscribedTopicNames = nil }))},
		{Name: "a consumer joins with null partitions, or owns some", Ask: requests(a.join(func(r *consumerHeartbeat) { r.Topics = nil }), a.full(0, 0))},
		{Name: "a consumer joins with an unknown assignor", Ask: requests(a.join(withAssignor("sticky")), a.join(withAssignor("")))},
		{Name: "a consumer joins with an invalid regex", Ask: requests(a.join(withRegex("(")), a.join(withRegex("(?=pair)")))},
		{Name: "invalid heartbeats create no group", Ask: requests(a.describe())},
		{Name: "a member sends an unknown assignor or an invalid regex", Given: requests(a.join()),
			Ask: requests(a.keepAlive(thisEpoch, withAssignor("sticky")), a.keepAlive(thisEpoch, withRegex("[")), a.describe())},
		{Name: "a member claims partitions that do not exist", Ask: requests(a.owns(thisEpoch, 0, 1, 7), a.owns(thisEpoch, -1))},
	}
}

func reconciliation() []Case {
	a, b := twoConsumers("848-steps")
	c, d := twoConsumers("848-taken-back")
	e, f := twoConsumers("848-slow")
	g, h := twoConsumers("848-rejoin")
	impatient := func(r *consumerHeartbeat) { r.RebalanceTimeoutMillis = 500 }
	return []Case{
		{Name: "revocation: a second consumer joins", Given: requests(a.join()), Ask: requests(b.join(), a.describe())},
		{Name: "revocation: the owner is notified", Ask: requests(a.keepAlive(thisEpoch), a.describe())},
		{Name: "revocation: the owner has not confirmed", Ask: requests(a.keepAlive(thisEpoch), a.owns(thisEpoch, 0, 1), a.full(thisEpoch, 0, 1), b.owns(thisEpoch))},
		{Name: "revocation: the owner confirms", Ask: requests(a.owns(thisEpoch, 0), a.describe())},
		{Name: "revocation: the partition moves", Ask: requests(b.keepAlive(thisEpoch), a.describe())},
		{Name: "the previous epoch after a lost response", Ask: requests(a.owns(thisEpoch-1, 0), a.full(thisEpoch-1, 0), a.owns(thisEpoch-1))},
		{Name: "the previous epoch with null partitions, or with a revoked one", Ask: requests(a.keepAlive(thisEpoch-1), a.owns(thisEpoch-1, 0, 1), a.keepAlive(thisEpoch))},
		{Name: "a consumer leaves, and the other gets its partition", Ask: requests(b.leave(), a.describe(), a.keepAlive(thisEpoch))},
		{Name: "the epoch before the previous one", Ask: requests(a.full(thisEpoch-2, 0))},
		{Name: "a consumer leaves with a wrong instance id", Ask: requests(a.leave(asInstance("nobody")))},
		{Name: "a partition returns to the member that is revoking it", Given: requests(c.join(), d.join(), c.keepAlive(thisEpoch), d.leave()),
			Ask: requests(c.owns(thisEpoch, 0, 1), c.describe(), c.owns(thisEpoch, 0))},
		{Name: "a revocation that is never confirmed", Given: requests(e.join(impatient), f.join(), e.keepAlive(thisEpoch), awaited{f.full(thisEpoch), "Partitions=[0 1]"}),
			Ask: requests(e.owns(thisEpoch, 0), e.commit(thisEpoch, 0), f.describe())},
		{Name: "a member joins again while it is revoking", Given: requests(g.join(), h.join(), g.keepAlive(thisEpoch)), Ask: requests(g.join(), h.keepAlive(thisEpoch))},
		{Name: "a member that has already released what it must revoke", Given: requests(h.leave(), g.keepAlive(thisEpoch), h.join()), Ask: requests(g.owns(thisEpoch, 0), h.keepAlive(thisEpoch))},
	}
}

func subscriptions() []Case {
	a, r, u := consumer{"848-topics", "a"}, consumer{"848-regex", "a"}, consumer{"848-uniform", "a"}
	noNames := func(r *consumerHeartbeat) { r.SubscribedTopicNames = nil }
	epochs := []string{"MemberEpoch", "Epoch", "AssignmentEpoch"} // Kafka resolves a regex in the background, with an epoch of its own
	return []Case{
		{Name: "a consumer subscribes to nothing", Ask: requests(a.join(withTopics()), a.describe())},
		{Name: "a consumer subscribes to an unknown topic and an invalid name", Ask: requests(a.keepAlive(thisEpoch, withTopics("late", "no/thing")))},
		{Name: "a subscribed topic is created", Given: topic("late"), Ask: requests(a.keepAlive(thisEpoch))},
		{Name: "a subscribed topic gets another partition", Given: requests(createPartitions("late", 2, 1)), Ask: requests(a.keepAlive(thisEpoch))},
		{Name: "a subscribed topic is deleted", Given: requests(deleteTopics("late")), Ask: requests(a.keepAlive(thisEpoch), a.owns(thisEpoch))},
		{Name: "a consumer subscribes to two topics", Ask: requests(a.keepAlive(thisEpoch, withTopics(pair, "single")), a.describe())},
		{Name: "a consumer unsubscribes from a topic", Ask: requests(a.keepAlive(thisEpoch, withTopics(pair)), a.owns(thisEpoch, 0, 1))},
		{Name: "the default assignor", Ask: requests(u.join(func(r *consumerHeartbeat) { r.ServerAssignor = nil }), u.describe())},
		{Name: "a consumer changes its assignor", Ask: requests(u.keepAlive(thisEpoch, withAssignor("uniform")), u.keepAlive(thisEpoch, withAssignor("range")), u.describe())},
		{Name: "a consumer changes its rack and its rebalance timeout", Ask: requests(
			u.keepAlive(thisEpoch, func(r *consumerHeartbeat) { r.RackID = new("c") }), u.keepAlive(thisEpoch, func(r *consumerHeartbeat) { r.RebalanceTimeoutMillis = 50_000 }))},
		{Name: "a regex must match the whole name", Vague: epochs,
			Given: requests(r.join(noNames, withRegex("pa.r|ingl")), awaited{r.keepAlive(thisEpoch, withTopics(), func(r *consumerHeartbeat) {
				r.RebalanceTimeoutMillis, r.Topics = 60_000, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
			}), "Partitions=[0 1]"}), Ask: requests(r.describe())},
		{Name: "a regex together with names", Vague: epochs, Ask: requests(r.keepAlive(thisEpoch, withTopics("single")))},
		{Name: "an empty regex removes the regex", Vague: epochs, Ask: requests(r.keepAlive(thisEpoch, withRegex("")), r.owns(thisEpoch), r.describe())},
	}
}

func staticConsumers() []Case {
	a, b := twoConsumers("848-static")
	c, one := consumer{a.group, "c"}, asInstance("one")
	return []Case{
		{Name: "a static consumer joins", Ask: requests(a.join(one), a.keepAlive(thisEpoch, one), a.keepAlive(thisEpoch))},
		{Name: "an instance id that is in use", Ask: requests(b.join(one), b.keepAlive(1, one), b.keepAlive(-2, one))},
		{Name: "a static consumer joins again with its member id", Ask: requests(a.join(one))},
		{Name: "an instance id that the group does not know", Ask: requests(a.keepAlive(thisEpoch, asInstance("two")), a.keepAlive(-2, asInstance("two")))},
		{Name: "a static consumer leaves for a moment", Ask: requests(a.keepAlive(-2, one), a.describe(), a.keepAlive(thisEpoch, one))},
		{Name: "a static consumer returns with a new member id", Ask: requests(b.join(one), b.describe())},
		{Name: "a static consumer that was replaced", Ask: requests(a.keepAlive(thisEpoch, one), a.keepAlive(thisEpoch), a.leave(one))},
		{Name: "a static consumer returns with another subscription", Given: requests(b.keepAlive(-2, one)), Ask: requests(c.join(one, withTopics(pair, "single")))},
		{Name: "a static consumer leaves for good", Ask: requests(c.leave(one), c.describe())},
		{Name: "LeaveGroup removes a static consumer", Given: requests(a.join(one)), Ask: requests(leave(a.group, "b", new("one")), leave(a.group, "", new("one")), a.describe())},
		{Name: "LeaveGroup removes a dynamic consumer", Given: requests(a.join()), Ask: requests(leave(a.group, "nobody", nil), leave(a.group, a.id, nil), a.describe())},
	}
}

func consumerOffsets() []Case {
	a, b := twoConsumers("848-commits")
	c, d := twoConsumers("848-revoking")
	outsider, nobody := consumer{a.group, ""}, consumer{a.group, "nobody"}
	anonymous := outsider.offsets(-1)
	anonymous.Groups[0].MemberID = nil
	return []Case{
		{Name: "a commit with the previous epoch, of a kept partition and a moved one", Given: split(a, b), Ask: requests(a.commit(thisEpoch-1, 0, 1), a.offsets(thisEpoch))},
		{Name: "a commit with the previous epoch, of a moved partition", Ask: requests(a.commit(thisEpoch-1, 1), b.commit(thisEpoch-1, 1))},
		{Name: "a commit with the previous epoch, of a kept partition", Ask: requests(a.commit(thisEpoch-1, 0))},
		{Name: "a commit with an epoch before the assignment, or from the future", Ask: requests(a.commit(thisEpoch-2, 0), a.commit(thisEpoch+1, 0), a.commit(-1, 0))},
		{Name: "a commit with the member's epoch", Ask: requests(a.commit(thisEpoch, 0), version(10, a.commit(thisEpoch, 0)))},
		{Name: "a commit with the member's epoch, of another member's partition", Ask: requests(a.commit(thisEpoch, 1))},
		{Name: "a consumer commits with OffsetCommit v8", Ask: requests(version(8, a.commit(thisEpoch, 0)))},
		{Name: "a commit to a consumer group by an unknown member, and without a member", Ask: requests(nobody.commit(1, 0), outsider.commit(-1, 0))},
		{Name: "OffsetFetch with the member's epoch, and without a member", Ask: requests(a.offsets(thisEpoch), version(10, a.offsets(thisEpoch)), anonymous, offsetFetchRequest(a.group))},
		{Name: "OffsetFetch with a wrong epoch, and by an unknown member", Ask: requests(a.offsets(thisEpoch-1), a.offsets(thisEpoch+1), a.offsets(-1), nobody.offsets(1), outsider.offsets(-1))},
		{Name: "OffsetDelete of a consumer group with members", Ask: requests(deleteOffset(a.group, pair), deleteOffset(a.group, "single"))},
		{Name: "a commit to an empty consumer group", Given: requests(a.leave(), b.leave()), Ask: requests(outsider.commit(-1, 0), a.commit(thisEpoch, 0), a.describe())},
		{Name: "OffsetDelete of an empty consumer group", Ask: requests(deleteOffset(a.group, pair), offsetFetchRequest(a.group))},
		{Name: "DeleteGroups deletes the offsets of a consumer group", Ask: requests(deleteGroup(a.group), offsetFetchRequest(a.group))},
		{Name: "a commit of a partition that is being revoked", Given: requests(c.join(), c.keepAlive(thisEpoch, withTopics(pair, "nothing")), d.join(), c.keepAlive(thisEpoch)),
			Ask: requests(c.commit(thisEpoch, 1), c.commit(thisEpoch-1, 1))},
		{Name: "a consumer joins a group that has only offsets", Given: requests(commit("848-offsets", pair, "", nil)),
			Ask: requests(consumer{"848-offsets", "a"}.join(), consumer{"848-offsets", "a"}.offsets(thisEpoch))},
	}
}

func consumerTransactions() []Case {
	const x transactionalID = "848-transactions"
	a, b := twoConsumers(string(x))
	by := func(v int16, member string, epoch, partition int32) kmsg.Request {
		return x.offset(tv2, 0, 9, func(r *kmsg.TxnOffsetCommitRequest) {
			r.Version, r.Group, r.MemberID, r.Generation = v, a.group, member, epoch
			r.Topics[0].Topic, r.Topics[0].TopicID, r.Topics[0].Partitions[0].Partition = pair, idOf(pair), partition
		})
	}
	return []Case{
		{Name: "TxnOffsetCommit with the member's epoch", Given: append(split(a, b), x.init()), Ask: requests(by(5, a.id, thisEpoch, 0), by(6, a.id, thisEpoch, 0), by(3, a.id, thisEpoch, 0))},
		{Name: "TxnOffsetCommit with the previous epoch, of a kept partition", Ask: requests(by(5, a.id, thisEpoch-1, 0), by(6, a.id, thisEpoch-1, 0))},
		{Name: "TxnOffsetCommit with the previous epoch, of a moved partition", Ask: requests(by(5, a.id, thisEpoch-1, 1), by(6, a.id, thisEpoch-1, 1))},
		{Name: "TxnOffsetCommit with an epoch from the future", Ask: requests(by(5, a.id, thisEpoch+1, 0), by(6, a.id, thisEpoch+1, 0))},
		{Name: "TxnOffsetCommit to a consumer group by an unknown member, and without a member", Ask: requests(by(5, "nobody", 1, 0), by(6, "nobody", 1, 0), by(5, "", -1, 0))},
		{Name: "a consumer's offsets after its transaction", Given: requests(x.commit(tv2, 0)), Ask: requests(a.offsets(thisEpoch))},
	}
}

func mixedGroups() []Case {
	const g = "848-mixed"
	z, old := consumer{g, "z"}, consumer{g, thisMember} // z sorts after the ids that brokers assign
	classic := func(group string, userData []byte) []kmsg.Request {
		return requests(version(3, classicJoin(group, "")), classicSync(group, userData))
	}
	beat := func(generation int32) kmsg.Request { return heartbeat(g, thisMember, generation) }
	connect := func(group string) kmsg.Request {
		return join(group, "", func(r *kmsg.JoinGroupRequest) { r.Version, r.ProtocolType = 3, "connect" })
	}
	sticky, garbled := version(3, classicJoin(g, "")), version(3, classicJoin(g, ""))
	sticky.Protocols[0].Name, garbled.Protocols[0].Metadata = "sticky", []byte{0}
	// A classic member of a consumer group gets a random id in base64, which may begin with z.
	n, s := consumer{"848-newcomer", "~"}, consumer{"848-replaced", "z"}
	static := classicJoin(s.group, "")
	static.InstanceID = new("one")
	return []Case{
		{Name: "upgrade: a consumer joins a classic group", Given: classic(g, nil), Ask: requests(z.join(), z.describe())},
		{Name: "upgrade: the classic member must join again", Ask: requests(beat(thisEpoch), version(8, old.commit(thisEpoch, 0)))},
		{Name: "upgrade: the classic member joins with its partitions", Ask: requests(classicJoin(g, thisMember, 0, 1), classicSync(g, nil), beat(thisEpoch), z.keepAlive(thisEpoch))},
		{Name: "upgrade: the classic member has revoked a partition", Ask: requests(classicJoin(g, thisMember, 0), classicSync(g, nil), beat(thisEpoch), z.keepAlive(thisEpoch), z.describe())},
		{Name: "a classic member of a consumer group with a wrong generation", Ask: requests(beat(thisEpoch-1), beat(thisEpoch+1), syncGroup(g, thisMember, thisEpoch+1), old.commit(thisEpoch+1, 0))},
		{Name: "a classic member of a consumer group commits with its previous generation", Ask: requests(old.commit(thisEpoch-1, 0), old.commit(thisEpoch-1, 1))},
		{Name: "classic requests of an unknown member of a consumer group", Ask: requests(heartbeat(g, "nobody", 1), syncGroup(g, "nobody", 1))},
		{Name: "classic requests with the id of a KIP-848 member", Ask: requests(heartbeat(g, z.id, thisEpoch), syncGroup(g, z.id, thisEpoch))},
		{Name: "JoinGroup with a protocol that a consumer group does not support", Ask: requests(connect(g), sticky)},
		{Name: "JoinGroup to a consumer group with a malformed subscription", Ask: requests(garbled)},
		{Name: "downgrade: the last KIP-848 member leaves", Ask: requests(z.leave(), z.describe(), beat(thisEpoch))},
		{Name: "downgrade: the classic member rebalances", Ask: requests(classicJoin(g, thisMember, 0), classicSync(g, nil), beat(thisEpoch), offsetFetchRequest(g))},
		{Name: "a heartbeat of a KIP-848 member to a classic group", Ask: requests(z.keepAlive(thisEpoch), z.leave())},
		{Name: "a consumer joins an empty classic group", Given: requests(leave(g, thisMember, nil)), Ask: requests(z.join(), z.offsets(thisEpoch))},
		{Name: "JoinGroup to an empty consumer group", Given: requests(z.leave()), Ask: requests(version(3, classicJoin(g, "")), z.describe(), offsetFetchRequest(g))},
		{Name: "a classic member joins a consumer group", Given: requests(n.join()),
			Ask: requests(classicJoin(n.group, ""), classicJoin(n.group, thisMember), classicSync(n.group, nil), heartbeat(n.group, thisMember, thisEpoch))},
		{Name: "a classic member is notified of a free partition", Ask: requests(n.keepAlive(thisEpoch), n.owns(thisEpoch, 1),
			heartbeat(n.group, thisMember, thisEpoch), classicJoin(n.group, thisMember), classicSync(n.group, nil))},
		{Name: "SyncGroup v5 to a consumer group, without the protocol", Ask: requests(version(5, classicSync(n.group, nil)))},
		{Name: "a classic member leaves a consumer group", Ask: requests(leave(n.group, thisMember, nil), n.keepAlive(thisEpoch), n.describe())},
		{Name: "a classic member replaces the last static consumer", Given: requests(s.join(asInstance("one")), s.keepAlive(-2, asInstance("one"))),
			Ask: requests(static, s.describe(), syncGroup(s.group, thisMember, thisEpoch), heartbeat(s.group, thisMember, thisEpoch))},
		{Name: "a consumer joins a group of another protocol type", Given: requests(connect("848-connect"), syncGroup("848-connect", thisMember, 1)), Ask: requests(consumer{"848-connect", "z"}.join())},
		{Name: "a consumer joins a classic group whose assignment has user data", Given: classic("848-custom", []byte("custom")), Ask: requests(consumer{"848-custom", "z"}.join())},
	}
}

func consumerGroupConfigs() []Case {
	const session, interval = "consumer.session.timeout.ms", "consumer.heartbeat.interval.ms"
	a := consumer{"848-configured", "a"}
	set := func(configs ...string) kmsg.Request { return configureGroup(a.group, configs...) }
	describe := func(configs ...string) kmsg.Request { return describeGroupConfigs(a.group, configs...) }
	replace := replaceConfigs(a.group, session+"=55000")
	replace.Resources[0].ResourceType = onGroup
	return []Case{
		{Name: "the defaults of a consumer group's configs", Ask: requests(describe(session, interval))},
		{Name: "a group's heartbeat interval", Ask: requests(set(interval+"=7000"), describe(interval), a.join())},
		{Name: "ListConfigResources of groups", Ask: requests(listResources(onGroup))},
		{Name: "a group's configs out of range", Ask: requests(set(session+"=44999"), set(session+"=60001"), set(interval+"=4999"), set(interval+"=15001"),
			set("consumer.assignment.interval.ms=15001"))},
		{Name: "a group's config that is not a number, and a group without a name", Ask: requests(set(session+"=soon"), configureGroup("", session+"=50000"))},
		{Name: "AlterConfigs of a group", Ask: requests(replace, describe(session, interval), a.keepAlive(thisEpoch))},
		{Name: "a group's configs outlive the group", Given: requests(a.leave(), deleteGroup(a.group)), Ask: requests(describe(session))},
		{Name: "a group's config that is deleted", Ask: requests(deleteConfigs(onGroup, a.group, session), describe(session), listResources(onGroup))},
		{Name: "a group's assignment interval delays the next target", Given: requests(set("consumer.assignment.interval.ms=15000"), a.join()),
			Ask: requests(consumer{a.group, "b"}.join(), a.keepAlive(thisEpoch), a.describe())},
	}
}

func groupVersion() []Case {
	const name = "group.version"
	a := consumer{"848-feature", "a"}
	return []Case{
		{Name: "group.version 2 does not exist", Ask: requests(updateFeature(name, 2, upgrade))},
		{Name: "ConsumerGroupHeartbeat where only the classic protocol is allowed", Ask: requests(updateFeature(name, 0, downgrade), a.join(), a.describe())},
		{Name: "group.version is raised", Ask: requests(updateFeature(name, 1, upgrade), a.join())},
	}
}
