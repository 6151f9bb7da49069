package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// tagStanding is a tagged field of Fetch without content, far from those of Kafka.
const tagStanding = 10_005

// MarkStanding has a follower's fetch say that an empty answer would only be followed by the same request.
func MarkStanding(req *kmsg.FetchRequest) { req.UnknownTags.Set(tagStanding, nil) }

// Standing reports whether a fetch says so.
func Standing(req *kmsg.FetchRequest) (is bool) {
	if req.UnknownTags.Len() > 0 {
		req.UnknownTags.Each(func(tag uint32, _ []byte) { is = is || tag == tagStanding })
	}
	return is
}
