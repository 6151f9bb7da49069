package partition

import (
	"errors"
	"fmt"
	"hash/crc32"
	"path"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// TopicFile says which topic a log belongs to (KIP-516), in Kafka's format. A topic that was
// deleted and created again has the same name and another id. We add a line with a checksum of the
// id, which tells a deleted topic's log from one whose id is damaged. Kafka reads only two lines.
const TopicFile = "partition.metadata"

func encodeTopicID(id metadata.UUID) string {
	return fmt.Sprintf("version: 0\ntopic_id: %v\ncrc32c: %08x\n", id, crc32.Checksum(id[:], castagnoli))
}

// ReadTopicID returns the id of the topic whose log is in dir, or the zero id if the directory does
// not record one. verified is true if the id has a correct checksum; Kafka writes none.
func ReadTopicID(disk vfs.FS, dir string) (id metadata.UUID, verified bool, err error) {
	b, err := readFile(disk, path.Join(dir, TopicFile))
	if err != nil || b == nil {
		return id, false, err
	}
	var text string
	if _, err := fmt.Sscanf(string(b), "version: 0\ntopic_id: %s", &text); err != nil {
		return id, false, nil
	}
	if id, err = metadata.ParseUUID(text); err != nil {
		return id, false, nil
	}
	return id, string(b) == encodeTopicID(id), nil
}

// ConfirmTopic rewrites partition.metadata with the topic id from the log's config and its checksum. It is
// for a log that was opened without that id and whose file has no checksum, because Kafka or an older version
// of this package wrote it. The log must belong to that topic.
func (l *Log) ConfirmTopic() error { return l.dir.checkTopicID(l.cfg.Load().TopicID) }

// checkTopicID writes the topic id to a log directory that has no verified id, and rejects a log
// that belongs to another topic.
func (d *directory) checkTopicID(want metadata.UUID) error {
	if want.IsZero() {
		return nil
	}
	id, verified, err := ReadTopicID(d.fs, d.path)
	switch {
	case err != nil:
		return d.storageError("read "+TopicFile, err)
	case id == want && verified:
		return nil
	case id != want && !id.IsZero():
		return d.reject(metadata.ErrInconsistentTopicID, "belongs to topic %v, not to %v", id, want)
	}
	if err := vfs.WriteFileSynced(d.fs, path.Join(d.path, TopicFile), []byte(encodeTopicID(want))); err != nil {
		return d.storageError("write "+TopicFile, err)
	}
	return nil
}

// createTopicID writes the topic id to a directory that has no files yet. syncIfNew makes it durable.
func (d *directory) createTopicID(id metadata.UUID) error {
	if id.IsZero() {
		return nil
	}
	f, err := d.fs.Create(path.Join(d.path, TopicFile))
	if err == nil {
		_, err = f.WriteAt([]byte(encodeTopicID(id)), 0)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return d.storageError("write "+TopicFile, err)
	}
	return nil
}
