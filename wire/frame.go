package wire

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/brokersim/brokersim/internal/slab"
)

const (
	// DefaultMaxRequestBytes is Kafka's socket.request.max.bytes.
	DefaultMaxRequestBytes = 100 << 20

	// frameStep is how much memory a frame gets before its bytes arrive. After that its memory
	// grows with what has arrived, by frameGrowth and up to the next size of the pools.
	frameStep   = 64 << 10
	frameGrowth = 8

	// keptBuffer is the size of the largest buffer that a connection or a response keeps for itself.
	keptBuffer = 4 << 20

	// pooledBuffer is that of the largest one in the pools, which the garbage collector empties. A producer
	// with thousands of partitions sends its whole buffer at once.
	pooledBuffer = 32 << 20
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
	buf := takeBuffer(first)
	*buf, err = readOn(r, first, *buf)
	if err == nil && length > first {
		if larger := takeBuffer(length); cap(*larger) > cap(*buf) { // nobody gets that for a length alone
			*larger = append(*larger, *buf...)
			giveBuffer(buf)
			buf = larger
		}
		*buf, err = readOn(r, length, *buf)
	}
	if err != nil {
		giveBuffer(buf)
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

// readOn reads until buf holds length bytes. It returns buf even if it fails.
func readOn(r io.Reader, length int, buf []byte) ([]byte, error) {
	for len(buf) < length {
		have := len(buf)
		if have == cap(buf) {
			room := roomFor(min(length, max(have*frameGrowth, frameStep)))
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

// buffers holds the buffers that no frame or response uses at the moment, each in the pool of the
// largest size that it has room for. Otherwise a short frame could take a long frame's buffer, and
// the next long frame would have to grow out of a short one.
var buffers [len(bufferSizes)]sync.Pool

var bufferSizes = [...]int{1 << 10, 4 << 10, 16 << 10, 64 << 10, 128 << 10, 256 << 10, 512 << 10, 1 << 20, 2 << 20, 4 << 20, 16 << 20, pooledBuffer}

// roomFor rounds a size up to that of a pool, unless it is above all of them.
func roomFor(size int) int {
	for _, room := range bufferSizes {
		if size <= room {
			return room
		}
	}
	return size
}

// takeBuffer returns an empty buffer. It has room for size bytes if the pool for that size had one.
func takeBuffer(size int) *[]byte {
	for i, room := range bufferSizes {
		if size > room && i+1 < len(bufferSizes) {
			continue
		}
		if b, ok := buffers[i].Get().(*[]byte); ok {
			return b
		}
		if room < keptBuffer { // of the largest buffers there are few, and any will do
			break
		}
	}
	return new([]byte)
}

func giveBuffer(b *[]byte) {
	if b == nil || cap(*b) > pooledBuffer {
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
