// Package answers compares what brokersim answers with what Apache Kafka answers.
//
// A [Case] is a question in raw requests, chosen because two brokers could answer it differently.
// [Run] asks all of them, in order, of a new cluster with three brokers. What Kafka said is recorded
// in testdata/kafka-4.1, one file for each subject, and compared with a cluster that is
// brokersim.Strict; that needs Go alone. differences.go lists the cases in which brokersim
// differs, each with the reason why it may.
//
// The files are recorded with a real Kafka, where there is Java:
//
//	cd compat && go test -count=1 -run TestAnswers ./kafka            # does Kafka still answer so?
//	cd compat && go test -count=1 -run TestAnswers ./kafka -rewrite   # after a change to the cases
//
// With -artifacts, either test keeps the answers that it got.
//
// Three brokers answer the same every time because nothing is left to them: cases name the replicas
// of their topics, the internal topics are put on broker 1, and after each change the next request
// waits until all brokers have acted on it (settle.go). render.go says which fields are compared.
//
// Start reading at case.go, which lists the subjects. The cases of each are in the file of its name.
package answers
