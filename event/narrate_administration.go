package event

import "fmt"

// reassignment describes a step of a move by a format that takes the old replicas and the new ones.
func reassignment(format string) func(Event) string {
	return func(e Event) string {
		return e.partition() + " " + fmt.Sprintf(format, list(e.get("from")), list(e.get("to")))
	}
}

func replicaRemoved(e Event) string { return e.replica() + ": log deleted, it is no replica any more" }

func configChanged(e Event) string {
	if value, ok := e.Data["value"]; ok {
		return fmt.Sprintf("%v: %v=%v", e.get("of"), e.get("name"), value)
	}
	return fmt.Sprintf("%v: %v is not set any more", e.get("of"), e.get("name"))
}

func configIgnored(e Event) string {
	line := fmt.Sprintf("%v: %v has no effect here", e.get("of"), e.get("name"))
	if instead, ok := e.Data["instead"]; ok {
		line += fmt.Sprintf("; use %v", instead)
	}
	return line
}

func clientThrottled(e Event) string {
	return fmt.Sprintf("client %v is over its %v: %s has it wait for %v", e.get("client"), e.get("quota"), e.who(), e.get("delay"))
}
