package metadata

import (
	"fmt"
	"strconv"
	"strings"
)

// ThrottledReplicas lists the replicas of a topic to which a replication throttle applies (KIP-73): "" for none,
// "*" for all, or partition:broker pairs enclosed in commas, as in ",0:1,0:2,". It is a string so that TopicConfig
// stays comparable.
type ThrottledReplicas string

// Has reports whether a broker's replica of a partition is among them.
func (t ThrottledReplicas) Has(partition, broker int32) bool {
	return t == "*" || t != "" && strings.Contains(string(t), fmt.Sprintf(",%d:%d,", partition, broker))
}

var throttledReplicas = valueParser[ThrottledReplicas]{
	typ: ListConfig, accepts: "* or a list of partition:broker", parse: parseThrottledReplicas,
}

func parseThrottledReplicas(s string) (ThrottledReplicas, bool) {
	if strings.Trim(s, ", ") == "*" {
		return "*", true
	}
	var list []byte
	for item := range strings.SplitSeq(s, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		left, right, _ := strings.Cut(item, ":")
		partition, errLeft := strconv.ParseUint(left, 10, 31)
		broker, errRight := strconv.ParseUint(right, 10, 31)
		if errLeft != nil || errRight != nil {
			return "", false
		}
		list = fmt.Appendf(list, ",%d:%d", partition, broker)
	}
	if list == nil {
		return "", true
	}
	return ThrottledReplicas(list) + ",", true
}
