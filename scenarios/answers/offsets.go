package answers

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func offsets() []Case {
	return []Case{
		{Name: "OffsetFetch of a group that does not exist", Ask: requests(offsetFetchRequest("nothing", "orders"), offsetFetchRequest("nothing"), version(1, oneGroup("nothing")))},
		{Name: "OffsetFetch of a topic that does not exist", Given: append(topic("notes"), commit("noted", "notes", "", nil)), Ask: requests(offsetFetchRequest("noted", "nothing"))},
		{Name: "OffsetFetch of everything", Ask: requests(offsetFetchRequest("noted"))},
		{Name: "OffsetCommit to a topic that does not exist", Ask: requests(commit("noted", "nothing", "", nil))},
		{Name: "OffsetCommit without a group", Ask: requests(commit("", "notes", "", nil))},
		{Name: "OffsetCommit of a member that nobody knows", Ask: requests(commit("noted", "notes", "", func(r *kmsg.OffsetCommitRequest) {
			r.Generation, r.MemberID = 1, "nobody"
		}))},
		{Name: "OffsetCommit of a member of a group that does not exist", Ask: requests(commit("nothing", "notes", "", func(r *kmsg.OffsetCommitRequest) {
			r.Generation, r.MemberID = 1, "nobody"
		}))},
		{Name: "OffsetCommit with a note of 4096 letters, and of one more", Ask: requests(
			commit("noted", "notes", strings.Repeat("n", 4096), nil), commit("noted", "notes", strings.Repeat("n", 4097), nil))},
		{Name: "OffsetCommit with a note of 4096 Chinese characters, and of one more", Ask: requests(
			commit("noted", "notes", strings.Repeat("注", 4096), nil), commit("noted", "notes", strings.Repeat("注", 4097), nil))},
		{Name: "OffsetCommit of an offset below 0", Ask: requests(commit("noted", "notes", "", func(r *kmsg.OffsetCommitRequest) {
			r.Topics[0].Partitions[0].Offset = -2
		}))},
		{Name: "OffsetCommit by one who is no member, while the group has members",
			Given: requests(join("noted", "", func(r *kmsg.JoinGroupRequest) { r.Version = 3 }), syncGroup("noted", thisMember, 1)),
			Ask:   requests(commit("noted", "notes", "", nil))},
		{Name: "OffsetCommit of another generation", Ask: requests(commit("noted", "notes", "", func(r *kmsg.OffsetCommitRequest) {
			r.Generation, r.MemberID = 7, thisMember
		}))},
	}
}

// oneGroup returns an OffsetFetch request for orders-0 in the old format, which has a single group.
func oneGroup(group string) *kmsg.OffsetFetchRequest {
	t := kmsg.NewOffsetFetchRequestTopic()
	t.Topic, t.Partitions = "orders", []int32{0}
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Group, req.Topics = group, []kmsg.OffsetFetchRequestTopic{t}
	return req
}
