package wire

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// acceptsDirect reports whether the server would accept the encoded form of a direct message. If not, the client
// sends the encoded form, so that requests are rejected in one place only.
func (s *Server) acceptsDirect(p *directMessage) bool {
	low, high, ok := s.versions(p.header.Key)
	if !ok || p.header.Version < low || p.header.Version > high {
		return false
	}
	if fetch, ok := p.request.(*kmsg.FetchRequest); ok {
		return maxFetchFrame(p.header, fetch) <= s.cfg.MaxRequestBytes
	}
	buf := getBuffer(0)
	defer putBuffer(buf)
	*buf = AppendRequest(*buf, p.header, p.request)
	return len(*buf)-4 <= s.cfg.MaxRequestBytes // the length itself does not count
}

// maxFetchFrame returns an upper bound on the encoded size of a fetch in any version. It avoids encoding the
// request, because every acks=all write waits for a fetch.
func maxFetchFrame(h Header, req *kmsg.FetchRequest) int {
	const fixed, perTopic, perPartition = 128, 32, 80 // without strings and unknown tags
	size := fixed + len(req.Rack) + maxTagBytes(&req.UnknownTags) + maxTagBytes(&req.ReplicaState.UnknownTags)
	for _, s := range [...]*string{h.ClientID, req.ClusterID} {
		if s != nil {
			size += len(*s)
		}
	}
	for i := range req.Topics {
		t := &req.Topics[i]
		size += perTopic + len(t.Topic) + maxTagBytes(&t.UnknownTags)
		for j := range t.Partitions {
			size += perPartition + maxTagBytes(&t.Partitions[j].UnknownTags)
		}
	}
	for i := range req.ForgottenTopics {
		t := &req.ForgottenTopics[i]
		size += perTopic + len(t.Topic) + 4*len(t.Partitions) + maxTagBytes(&t.UnknownTags)
	}
	return size
}

func maxTagBytes(tags *kmsg.Tags) (size int) {
	if tags.Len() > 0 {
		tags.Each(func(_ uint32, value []byte) { size += 2*binary.MaxVarintLen32 + len(value) })
	}
	return size
}
