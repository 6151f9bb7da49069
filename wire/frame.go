package wire

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/brokersim/brokersim/internal/base/slab"
)

const (
	// DefaultMaxRequestBytes is Kafka's socket.request.max.bytes.
	DefaultMaxRequestBytes = 100 << 20

	// frameStep is the most memory allocated for a frame before its bytes arrive. After that the buffer grows to
	// frameGrowth times the bytes received, rounded up to a pool size.
	frameStep   = 64 << 10
	frameGrowth = 8

	// maxKeptBuffer is the size of the largest buffer that a connection or a response keeps for itself.
	maxKeptBuffer = 4 << 20

	// maxPooledBuffer is the size of the largest buffer in the pools, which the garbage collector empties. It is
	// large because a producer with thousands of partitions sends its whole buffer in one request.
	maxPooledBuffer = 32 << 20
)

// A FrameError reports a frame whose length is negative or above the limit.
type FrameError struct {
	Length int32
	Limit  int
}

func (e *FrameError) Error() string {
	return fmt.Sprintf("frame of %d bytes (limit %d)", e.Length, e.Limit)
}

// readFrame reads one frame, header and body, into a buffer from the pools. It reads the length
// into head. The error is io.EOF only between two frames, and a [*FrameError] if the length is
// negative or above limit.
func readFrame(r io.Reader, limit int, head *[4]byte) (*[]byte, error) {
	length, err := readLength(r, limit, head[:])
	if err != nil {
		return nil, err
	}
	first := min(length, frameStep)
	buf := getBuffer(first)
	*buf, err = readUpTo(r, first, *buf)
	if err == nil && length > first {
		if larger := getBuffer(length); cap(*larger) > cap(*buf) { // only now: a length prefix alone must not claim a large buffer
			*larger = append(*larger, *buf...)
			putBuffer(buf)
			buf = larger
		}
		*buf, err = readUpTo(r, length, *buf)
	}
	if err != nil {
		putBuffer(buf)
		return nil, err
	}
	return buf, nil
}

func readLength(r io.Reader, limit int, head []byte) (int, error) {
	if _, err := io.ReadFull(r, head); err != nil {
		return 0, err
	}
	length := int32(binary.BigEndian.Uint32(head))
	if length < 0 || int(length) > limit {
		return 0, &FrameError{Length: length, Limit: limit}
	}
	return int(length), nil
}

// readUpTo reads until buf holds length bytes. It returns buf even if it fails.
func readUpTo(r io.Reader, length int, buf []byte) ([]byte, error) {
	for len(buf) < length {
		have := len(buf)
		if have == cap(buf) {
			room := roundUpToPoolSize(min(length, max(have*frameGrowth, frameStep)))
			buf = append(slab.Uncleared(room)[:0], buf...)
		}
		buf = buf[:min(length, cap(buf))]
		if _, err := io.ReadFull(r, buf[have:]); err != nil {
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return buf[:have], err
		}
	}
	return buf, nil
}

// buffers holds the unused buffers, each in the pool of the largest size that fits into it. With a single pool, a
// small frame could take a large buffer, and the next large frame would have to grow a small one.
var buffers [len(bufferSizes)]sync.Pool

var bufferSizes = [...]int{1 << 10, 4 << 10, 16 << 10, 64 << 10, 128 << 10, 256 << 10, 512 << 10, 1 << 20, 2 << 20, 4 << 20, 16 << 20, maxPooledBuffer}

// roundUpToPoolSize rounds size up to the next pool size. It returns size itself if that exceeds all pool sizes.
func roundUpToPoolSize(size int) int {
	for _, room := range bufferSizes {
		if size <= room {
			return room
		}
	}
	return size
}

// getBuffer returns an empty buffer. It has room for size bytes if the pool for that size had one.
func getBuffer(size int) *[]byte {
	for i, room := range bufferSizes {
		if size > room && i+1 < len(bufferSizes) {
			continue
		}
		if b, ok := buffers[i].Get().(*[]byte); ok {
			return b
		}
		if room < maxKeptBuffer { // the largest buffers are rare, so among them also try the larger pools
			break
		}
	}
	return new([]byte)
}

func putBuffer(b *[]byte) {
	if b == nil || cap(*b) > maxPooledBuffer {
		return
	}
	*b = (*b)[:0]
	for i, room := range slices.Backward(bufferSizes[:]) {
		if cap(*b) >= room {
			buffers[i].Put(b)
			return
		}
	}
}
