// Package wire, which tests need not import, implements Kafka's wire protocol: frames, headers, bodies and error codes.
//
// # Overview
//
// A [Server] reads frames from a listener's connections, passes them as requests to a [Handler], and writes the
// handler's replies. A [Client] sends requests from one node to another. One table translates between the errors of
// package metadata and Kafka's codes ([Code], [Err]). [MetadataBatch] encodes entries of the metadata log.
//
// # Out of scope
//
// The package implements no API: handlers interpret requests, and kmsg encodes the bodies. There are three
// exceptions with their own encoding here: the frame and the two headers, because kmsg has no server-side parser;
// the Fetch response, because kmsg would copy the records; and the common form of the Produce request and response,
// because every record waits for them.
//
// # Frame format
//
//	length int32 | key int16 | version int16 | correlation id int32 |
//	client id nullable string | [tags, from a key's first flexible version] | body
//
//	length int32 | correlation id int32 | [tags, if flexible; never for ApiVersions] | body
//
// # Server connections
//
//	       frames (1)          replies (64)
//	read ahead ───► handler ───► writer
//	    │  sees EOF: ctx ends │     │ Reply.Later, encode, one Write, Release
//	                          └─ the same, if no earlier reply is outstanding
//
// A connection's requests are started in order, and their responses are written in order, except for OutOfOrder
// replies ([Reply]). The next frame is read while the handler runs, so a disconnect cancels the handler's context
// immediately. A reply with Later lets the next request start before its own response is known. A client need not
// send ApiVersions first.
//
// # Rules
//
//   - Bad input leads to a response or a closed connection, never to a panic, a hang or an excessive allocation. A
//     frame's buffer grows as its bytes arrive, and the counts in a body are checked against its length before kmsg
//     uses them.
//   - A frame for which the protocol has no response (an unknown key or version, garbage, an oversized frame)
//     closes the connection after all earlier responses, as in Kafka. Only an unknown version of ApiVersions gets a
//     response, in version 0. An [ExtendedHandler] receives a human-readable reason (rejection.go).
//   - Input that Kafka rejects, such as a null in a non-nullable field, is rejected here too, so that a client
//     cannot pass its tests here and fail against Kafka.
//   - The records of a fetch are not copied into the response frame. The frame is sent as several buffers, with one call
//     (response_frame.go).
//   - Frequent requests between nodes are passed as Go values (direct messages) while no fault could affect them
//     (direct_message.go). The same handler serves them, so it must not modify a request, and neither side may set
//     a field that the version lacks. A request that the server would reject for its size or version is always
//     encoded. Setting BROKERSIM_ENCODE_ALL=1 in the environment turns direct messages off.
//   - The memory of a request and its frame is reused, and is valid only until the reply has been written (see
//     [Request]).
//   - Every goroutine belongs to a Server or a Client, whose Close waits for it, even if the peer neither reads nor
//     writes.
//   - The error table is complete: a test compares it with package metadata.
//
// # Where to start reading
//
// Read header.go and frame.go, then conn.go and the files of its goroutines (conn_read.go, conn_handle.go,
// conn_reply.go), then client.go. layout.go rejects counts that cannot fit into a message.
package wire
