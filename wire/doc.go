// Package wire speaks Kafka's protocol: frames, headers, bodies, error codes.
//
// # What it is
//
// A [Server] turns the frames of a listener into requests for a [Handler], and the handler's
// replies into frames. A [Client] does the opposite, for nodes that talk to one another. One table
// translates between the errors of package metadata and Kafka's codes ([Code], [Err]).
// [MetadataBatch] is the form in which the metadata log travels.
//
// # What it is not
//
// The package knows no API: handlers know what a request means, and kmsg knows the layout of
// bodies. Only the frame and the two headers are encoded by hand, since kmsg has no parser for a
// server; the response to Fetch, since kmsg would copy the records; and the usual Produce and its
// response, which every record waits for.
//
// # A frame
//
//	length int32 | key int16 | version int16 | correlation id int32 |
//	client id nullable string | [tags, from a key's first flexible version] | body
//
//	length int32 | correlation id int32 | [tags, if flexible; never for ApiVersions] | body
//
// # A connection of a server
//
//	       frames (1)          replies (64)
//	read ahead ───► handler ───► writer
//	    │  sees EOF: ctx ends │     │ Reply.Later, encode, one Write, Release
//	                          └─ the same, if no earlier reply is outstanding
//
// The requests of a connection are begun in order and answered in order, except for replies that
// are OutOfOrder ([Reply]). While the handler works, the next frame is being read, so the end of the
// connection ends the handler's context at once. A reply with Later lets the next request begin
// before its own response is known. A client need not send ApiVersions first.
//
// # Rules
//
//   - A bad packet leads to an answer or a closed connection, never to a panic, a hang or an
//     allocation out of proportion: a frame gets memory as its bytes arrive, and the counts inside
//     a body are checked against its length before kmsg trusts them.
//   - A frame that cannot be answered in the protocol (an unknown key or version, garbage, an
//     oversized frame) closes the connection once all earlier requests are answered, as in Kafka.
//     Only an unknown version of ApiVersions is answered, in version 0. A [Host] is told why, in
//     words for people (refusal.go).
//   - What Kafka does not accept is not accepted, either, such as a null where the protocol has none:
//     a client must not pass here and fail there.
//   - The records of a fetch are not copied into the frame of their response: the frame is sent in
//     pieces, with one call (response_frame.go).
//   - The frequent requests between nodes are not encoded while no fault could meet them (parcel.go). The handler
//     is the same. It must not change a request, and neither side may set a field that the version lacks. A request
//     that the server would reject for its size or version is always encoded, and BROKERSIM_ENCODE_ALL=1 in the
//     environment has every request encoded.
//   - The memory of a request and of its frame is reused: they are valid until the reply has been
//     written (see [Request]).
//   - Every goroutine belongs to a Server or a Client, whose Close joins it, even while a peer
//     neither reads nor writes.
//   - The error table is complete: a test compares it with package metadata.
//
// # Where to start reading
//
// header.go and frame.go, then conn.go with a file for each of its goroutines (conn_read.go,
// conn_handle.go, conn_reply.go), then client.go. layout.go tells hostile counts from honest ones.
package wire
