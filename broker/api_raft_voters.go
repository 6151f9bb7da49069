package broker

// AddRaftVoter (key 80), versions 0 and 1, and RemoveRaftVoter (key 81), version 0: change the set of coordinator
// nodes (KIP-853). That set is fixed here, as in Kafka with a static quorum (kraft.version 0), which validates the
// request and then returns UNSUPPORTED_VERSION. The broker does the same without forwarding.
//
// AddRaftVoter version 1 lets the client choose whether the response waits for the commit.

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

func (b *Broker) addRaftVoter(req *kmsg.AddRaftVoterRequest) kmsg.Response {
	err := checkVoter(b.cfg.ClusterID, req.ClusterID, req.VoterID, req.VoterDirectoryID)
	if err == nil && len(req.Listeners) == 0 {
		err = fmt.Errorf("%w: a voter needs a listener", metadata.ErrInvalidRequest)
	}
	return rejectVoterChange(req, err)
}

func (b *Broker) removeRaftVoter(req *kmsg.RemoveRaftVoterRequest) kmsg.Response {
	return rejectVoterChange(req, checkVoter(b.cfg.ClusterID, req.ClusterID, req.VoterID, req.VoterDirectoryID))
}

func checkVoter(ownCluster string, cluster *string, id int32, directory [16]byte) error {
	switch {
	case cluster != nil && *cluster != ownCluster:
		return fmt.Errorf("%w: this is %q, not %q", metadata.ErrInconsistentClusterID, ownCluster, *cluster)
	case id < 0 || directory == [16]byte{}:
		return fmt.Errorf("%w: a voter needs an id and a directory id", metadata.ErrInvalidRequest)
	}
	return nil
}

// rejectVoterChange responds with the validation error wrong or, if that is nil, with the error that the quorum is
// static.
func rejectVoterChange(req kmsg.Request, wrong error) kmsg.Response {
	if wrong == nil {
		wrong = fmt.Errorf("%w: %s", metadata.ErrUnsupportedVersion, staticQuorum)
	}
	return wire.ErrorResponseWithMessage(req, wire.Code(wrong), *wire.Message(wrong))
}
