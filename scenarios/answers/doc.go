// Package answers compares what brokersim answers with what Apache Kafka answers.
//
// A [Case] is a question in raw requests, chosen because two brokers could answer it differently.
// [Run] asks all of them, in order, of a new cluster with one broker. What Kafka said is recorded
// in testdata/kafka-4.1, one file for each subject, and compared with a cluster that is
// brokersim.Strict; that needs Go alone. differences.go lists the cases in which brokersim
// differs, each with the reason why it may.
//
// The files are recorded with a real Kafka, where there is Java:
//
//	cd compat && go test -count=1 -run TestAnswers ./kafka            # does Kafka still answer so?
//	cd compat && go test -count=1 -run TestAnswers ./kafka -rewrite   # after a change to the cases
//
// Start reading at case.go. The cases are in the files that are named after their subjects:
// topics.go, produce.go, fetch.go, offsets.go, groups.go, admin.go, transactions.go, isolation.go,
// transaction_admin.go.
package answers
