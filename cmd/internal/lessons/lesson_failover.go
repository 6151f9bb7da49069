package lessons

import "github.com/brokersim/brokersim/event"

// brokerTimeout is the session timeout of broker 1.
func brokerTimeout() *timeout {
	return &timeout{"No heartbeat from broker 1", brokerSession, event.SessionExpired}
}

func failoverLesson() Lesson {
	shop := producer{acks: "all"}
	return Lesson{ID: "failover", Title: "Failover", About: "A server crashes, and another takes over.", Task: failoverTask(), Summary: []string{
		"The controller notices a crash only when the session timeout runs out.",
		"It elects a new leader from the ISR, so every committed record survives.",
		"Each new leader has a higher epoch. The old leader returns as a follower.",
	}, script: []step{
		setup{replicas: []int32{1, 2, 3}, hides: []string{"consumer", "committed", "high watermark"}},
		shop.write(3),
		screen{
			Title: "Who chooses the leader?",
			Text:  "We start again, with records A to C. A separate part of Kafka, the *controller*, chooses the leader and keeps the list of the ISR. It stores no orders.",
			Note:  "Kafka usually runs the controller on three servers, so that it can survive a crash too. This run has one.",
			facts: "leader=1 isr=123 log1=ABC log2=ABC log3=ABC",
		},
		screen{
			Title: "Brokers report that they are running",
			Text:  "Every 2 seconds, each broker sends the controller a short message, a *heartbeat* (♥).",
			facts: "fenced1=false fenced2=false fenced3=false",
		},
		screen{
			Title: "The leader is about to crash",
			Text:  "In a moment, broker 1 will stop without warning.",
			facts: "leader=1 broker1=running",
			Question: ask("When will the partition get a new leader?", "What does the controller know about a broker, and how does it learn it?",
				wrong("At the moment of the crash", "A crashed broker cannot report its crash. The controller only notices that its heartbeats stay away."),
				right("After some seconds", "The controller waits for a while, because a heartbeat may just be late."),
				wrong("When a person chooses one", "No person is needed. The controller acts by itself when the heartbeats stay away.")),
		},
		holdWrites(), crash(1), shop.send(),
		screen{
			Title: "The controller waits",
			Text:  "Broker 1 has crashed, but the controller still lists it as the leader. It waits 9 seconds for a heartbeat: the *session timeout*. Meanwhile, the producer cannot deliver D.",
			facts: "broker1=killed leader=1 isr=123 D=waiting log2=ABC", timeout: brokerTimeout(),
		},
		samePicture{
			Title: "The time is almost up",
			Text:  "The controller is about to give up on broker 1.",
			facts: "broker1=killed leader=1",
			Question: ask("Which brokers may become the new leader?", "Consumers may already have read A, B and C.",
				wrong("Any broker that is running", "A running broker could be far behind, and lack committed records."),
				wrong("The one that the followers vote for", "Followers do not vote. The controller decides alone, from its list of the ISR."),
				right("Any other broker in the ISR", "Each replica in the ISR has every committed record.")),
		},
		screen{
			Title: "Broker 2 takes over",
			Text:  "The controller removes broker 1 from the ISR, and makes broker 2 the leader. This choice is called an *election*. Broker 2 already has A to C.",
			facts: "leader=2 leaders=2 isr=23 log2=ABC epoch3=1 D=waiting",
		},
		screen{
			Title: "Leaders are numbered",
			Text:  "Each change of leader raises a number, the *epoch*. Broker 1 led in epoch 0, and broker 2 leads in epoch 1. Every record is stored with the epoch in which it was written.",
			facts: "leader=2 epoch=1 epochs2=000",
		},
		screen{
			Title: "D is still waiting",
			Text:  "The producer tried to send D while broker 1 was down. No broker has D.",
			facts: "D=waiting log1=ABC log2=ABC log3=ABC",
			Question: ask("What happens to D?", "Who still has a copy of D?",
				right("The producer sends it to broker 2", "A producer keeps a record until it is acknowledged, and asks the brokers who leads now."),
				wrong("The controller delivers it to broker 2", "Records never pass through the controller. Only the producer has D."),
				wrong("It waits until broker 1 is back", "The producer is not tied to one broker. It asks who leads now, and tries there.")),
		},
		repair(),
		screen{
			Title: "Writes work again",
			Text:  "The producer has found the new leader, and D is stored in epoch 1. This whole recovery is a *failover*. The shop noticed only a pause.",
			facts: "D=acknowledged log2=ABCD log3=ABCD epochs2=0001",
		},
		screen{
			Title: "Broker 1 is about to return",
			Text:  "We will restart broker 1. Its disk still has A to C.",
			facts: "broker1=killed log1=ABC leader=2",
			Question: ask("What does broker 1 do when it starts?", "Who decides which replica leads?",
				wrong("It leads again at once", "It lacks D, which is committed. It is not in the ISR, so it may not lead."),
				right("It follows broker 2", "The controller tells it that broker 2 leads, so it copies what it has missed."),
				wrong("It stays out for good", "A crash is no reason to exclude it. Once it has caught up, it is as good as any replica.")),
		},
		restart(1),
		screen{
			Title: "The old leader is a follower",
			Text:  "Broker 1 has copied D from broker 2, and is back in the ISR. The partition has three complete replicas again.",
			Note:  "Some minutes later, Kafka may make broker 1 the leader again, to spread the work. This run ends before that.",
			facts: "leader=2 leaders=2 isr=123 log1=ABCD log2=ABCD log3=ABCD",
		},
	}}
}
