package view

import "strings"

// SetProtocols sets the security protocols that the brokers' znodes show, in the format of
// listener.security.protocol.map. A listener that it does not name has PLAINTEXT.
func (v *View) SetProtocols(protocols string) { v.now.protocols = protocols }

func (s clusterState) protocolOf(listener string) string {
	for entry := range strings.SplitSeq(s.protocols, ",") {
		if protocol, ok := strings.CutPrefix(entry, listener+":"); ok {
			return protocol
		}
	}
	return "PLAINTEXT"
}
