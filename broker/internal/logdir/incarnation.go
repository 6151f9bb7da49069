package logdir

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

// The files at the top of a broker's disk. The first two are Kafka's.
const (
	metaPropertiesFile = "meta.properties"      // which broker of which cluster the disk belongs to
	cleanShutdownFile  = ".kafka_cleanshutdown" // there only while the broker is down after a clean stop
	lastRunFile        = "broker-epoch"         // the last registration, and the disk's boot id at that time
)

// metaProperties says which broker of which cluster a disk belongs to. It is written once, at the
// disk's first start.
type metaProperties struct {
	clusterID string
	nodeID    int32
	directory metadata.UUID
}

func (m metaProperties) encode() []byte {
	return fmt.Appendf(nil, "#\ncluster.id=%s\ndirectory.id=%s\nnode.id=%d\nversion=1\n", m.clusterID, m.directory, m.nodeID)
}

func parseMetaProperties(text []byte) (metaProperties, error) {
	var m metaProperties
	p := parseProperties(text)
	if v := p["version"]; v != "1" {
		return m, fmt.Errorf("version %q is not known", v)
	}
	id, err := strconv.ParseInt(p["node.id"], 10, 32)
	if err != nil {
		return m, fmt.Errorf("node.id: %w", err)
	}
	if m.directory, err = metadata.ParseUUID(p["directory.id"]); err != nil {
		return m, fmt.Errorf("directory.id: %w", err)
	}
	m.nodeID, m.clusterID = int32(id), p["cluster.id"]
	return m, nil
}

// check rejects a disk of another cluster or another broker.
func (m metaProperties) check(cluster string, id int32) error {
	switch {
	case m.clusterID != cluster:
		return fmt.Errorf("%w: the disk belongs to cluster %s, the broker to %s; wipe the disk or use another one",
			metadata.ErrInconsistentClusterID, m.clusterID, cluster)
	case m.nodeID != id:
		return fmt.Errorf("the disk belongs to broker %d, not to broker %d; give it back to that broker, or use another one", m.nodeID, id)
	}
	return nil
}

// lastRun is the content of lastRunFile. It is written and synced after each registration, before the broker can be
// unfenced. So whenever the cluster relies on this broker under an epoch, that epoch is on the disk.
type lastRun struct {
	epoch  int64  // broker epoch
	bootID string // the disk's boot id (vfs.FS.Session); "" if it is unknown
}

func (r lastRun) encode() []byte {
	return fmt.Appendf(nil, "broker.epoch=%d\ndisk.session=%s\n", r.epoch, r.bootID)
}

func parseLastRun(text []byte) (lastRun, error) {
	p := parseProperties(text)
	epoch, err := strconv.ParseInt(p["broker.epoch"], 10, 64)
	if err != nil || epoch < 0 {
		return lastRun{}, fmt.Errorf("broker.epoch %q is not a valid epoch", p["broker.epoch"])
	}
	return lastRun{epoch, p["disk.session"]}, nil
}

// cleanShutdown is Kafka's clean-shutdown file with one more field, Logs: the log end offset of
// each log that is in use, by directory. The file is written after these logs were synced.
type cleanShutdown struct {
	Version     int              `json:"version"`
	BrokerEpoch int64            `json:"brokerEpoch"`
	Logs        map[string]int64 `json:"logs"`
}

func (c cleanShutdown) encode() []byte {
	b, err := json.Marshal(c)
	if err != nil {
		panic(err) // cannot happen with integers and strings
	}
	return append(b, '\n')
}

func parseCleanShutdown(text []byte) (cleanShutdown, error) {
	var c cleanShutdown
	if err := json.Unmarshal(text, &c); err != nil {
		return c, err
	}
	if c.Version != 0 || c.BrokerEpoch < 0 || c.Logs == nil {
		return c, fmt.Errorf("version %d, broker epoch %d: not a clean shutdown of this kind", c.Version, c.BrokerEpoch)
	}
	return c, nil
}

// logEvidence is what recovery found in one log, as far as it can indicate data loss.
type logEvidence struct {
	end       int64 // log end offset
	corrupt   bool  // the log has damage other than a torn tail
	garbled   bool  // the bytes that recovery cut off the end were corrupt, not just an unfinished write
	committed int64 // high watermark, as it was checkpointed
}

// lossReason describes why the log must have lost data, or returns "" if there is no sign of loss. A crash can leave
// the last write incomplete, but it cannot leave a complete write with wrong content, or a log that ends below its
// high watermark.
func (e logEvidence) lossReason() string {
	switch {
	case e.corrupt || e.garbled:
		return "is damaged"
	case e.end < e.committed:
		return fmt.Sprintf("ends at %d, though it was committed up to %d", e.end, e.committed)
	}
	return ""
}

// A restartVerdict says whether a restart is clean, that is, whether the broker has provably lost no data (KIP-966).
type restartVerdict struct {
	clean bool
	epoch int64  // the last broker epoch on the disk, clean or not; -1 if there is none
	why   string // the reason, for the broker's log output
}

// previousEpoch returns the epoch to present when registering, -1 if something may be lost.
func (v restartVerdict) previousEpoch() int64 {
	if !v.clean {
		return -1
	}
	return v.epoch
}

// classifyRestart decides whether the disk still holds all data that the broker acknowledged under its last epoch. A
// clean-shutdown file proves this if every log ends where the file says. An unchanged boot id of the disk also proves
// it: no written data was lost, and a write that the dying process left unfinished was never acknowledged. A log that
// shows signs of data loss overrides both proofs.
func classifyRestart(last *lastRun, stopped *cleanShutdown, bootID string, logs map[string]logEvidence) restartVerdict {
	v := restartVerdict{epoch: -1}
	if last != nil {
		v.epoch = last.epoch
	}
	if stopped != nil && stopped.BrokerEpoch < v.epoch {
		stopped = nil // the file is left over from an earlier process
	}
	if stopped != nil {
		v.epoch = stopped.BrokerEpoch
	}
	v.clean, v.why = proveNoLoss(last, stopped, bootID, logs)
	return v
}

func proveNoLoss(last *lastRun, stopped *cleanShutdown, bootID string, logs map[string]logEvidence) (clean bool, why string) {
	for _, dir := range slices.Sorted(maps.Keys(logs)) {
		if lossReason := logs[dir].lossReason(); lossReason != "" {
			return false, "the log " + dir + " " + lossReason
		}
	}
	if stopped != nil {
		if dir, ok := stopped.matches(logs); !ok {
			return false, "the log " + dir + " does not end where it did at shutdown"
		}
		return true, "it was stopped cleanly"
	}
	switch {
	case last == nil:
		return false, "it is the disk's first start"
	case bootID == "":
		return false, "it is unknown whether the disk lost data"
	case last.bootID != bootID:
		return false, "the disk may have lost what was not synced"
	}
	return true, "the disk has lost nothing since the last run"
}

// matches reports whether every listed log is there and ends as listed. If not, it returns the
// directory of one that does not.
func (c *cleanShutdown) matches(logs map[string]logEvidence) (string, bool) {
	for _, dir := range slices.Sorted(maps.Keys(c.Logs)) {
		if l, ok := logs[dir]; !ok || l.end != c.Logs[dir] {
			return dir, false
		}
	}
	return "", true
}

// parseProperties reads the lines key=value of a Java properties file, without its escapes.
func parseProperties(text []byte) map[string]string {
	p := map[string]string{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if key, value, ok := strings.Cut(line, "="); ok && !strings.HasPrefix(line, "#") {
			p[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	return p
}
