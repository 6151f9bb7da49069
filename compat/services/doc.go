// Package services runs programs on sarama, kafka-go, franz-go and watermill under the fault search. The programs are
// written as main functions that know nothing of brokersim, and the tests start them with Run.Exec. They need
// "brokersim test".
//
// Each billing program reads the topic "orders" in the group "billing", and copies each order to the topic "bills". By default
// it loses none. Its flags select the behaviours that docs/found.md describes, and .ci/found checks that the search finds them.
//
// The package is a module of its own, because watermill would raise the versions of other clients' dependencies.
package services
