// Package remoting encodes and decodes RocketMQ's remoting protocol. It does no I/O besides reading a frame from an
// io.Reader, and keeps no state. Malformed input yields an error, and no decoder allocates more than a fixed multiple
// of the bytes that it has received, or than [MaxBodyBytes].
//
// frame.go has the frames, codes.go and request_names.go the request and result codes, and message.go the messages
// inside a frame's body.
package remoting
