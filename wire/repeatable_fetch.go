package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// tagStanding is a private, empty tagged field of Fetch, far above Kafka's tags.
const tagStanding = 10_005

// MarkRepeatableFetch marks a follower's fetch as one that the follower would repeat unchanged after an empty response.
// The leader can then skip that response and keep waiting.
func MarkRepeatableFetch(req *kmsg.FetchRequest) { req.UnknownTags.Set(tagStanding, nil) }

// IsRepeatableFetch reports whether MarkRepeatableFetch was called on a fetch.
func IsRepeatableFetch(req *kmsg.FetchRequest) (is bool) {
	if req.UnknownTags.Len() > 0 {
		req.UnknownTags.Each(func(tag uint32, _ []byte) { is = is || tag == tagStanding })
	}
	return is
}
