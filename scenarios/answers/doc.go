// Package answers, which tests need not import, compares brokersim's responses with those of Apache Kafka.
//
// A [Case] is a sequence of raw requests to which two implementations could plausibly respond differently. [Run] runs
// all cases, in order, against a new cluster with three brokers. Kafka's responses are recorded in testdata/kafka-4.4,
// one file for each subject. The test compares them with the responses of a cluster with brokersim.Strict, and needs
// only Go. differences.go lists the cases in which brokersim deliberately differs.
//
// Recording the files needs Java and a real Kafka:
//
//	cd compat && go test -count=1 -run TestAnswers ./kafka            # check that Kafka still responds the same
//	cd compat && go test -count=1 -run TestAnswers ./kafka -rewrite   # after a change to the cases
//
// With -artifacts, either test saves the responses that it received. After a change to the cases or the differences,
// this package's tests update docs/comparison.md if they run with -rewrite.
//
// The responses are deterministic because the cases leave the brokers no choices: they assign the replicas of their
// topics, the internal topics are placed on broker 1, and after each change the next request waits until all brokers
// have applied it (settle.go). render.go defines which fields are compared.
//
// Start reading at case.go, which lists the subjects. The cases of each are in the file of its name.
package answers
