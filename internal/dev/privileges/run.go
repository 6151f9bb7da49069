// Package privileges sends every request to a secured cluster, with and without each right that it needs, and describes
// the responses. scenarios/security compares brokersim's with those that compat/kafka has recorded from Apache Kafka.
//
// The cluster must have one broker, an authorizer with the super user "admin", and OAUTHBEARER with unsecured tokens.
package privileges

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/wire"
)

// Recording is the file with Kafka's responses, relative to the repository's root.
const Recording = "scenarios/security/testdata/kafka-4.4.txt"

// Unsupported ends the line of an attempt that was not denied as a whole, and needs a feature that the broker lacks.
const Unsupported = "unsupported"

// A Conn sends one request at a time, in the version that is set on it.
type Conn struct{ net.Conn }

// Do sends a request and returns its response.
func (c Conn) Do(req kmsg.Request) (kmsg.Response, error) {
	frame, err := c.Exchange(wire.AppendRequest(nil, wire.Header{ClientID: new("test")}, req)[4:])
	if err != nil {
		return nil, err
	}
	resp := req.ResponseKind()
	_, err = wire.DecodeResponse(frame, resp)
	return resp, err
}

// Exchange sends a frame and returns the next one that it receives. Both are without their length.
func (c Conn) Exchange(frame []byte) ([]byte, error) {
	if _, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)); err != nil {
		return nil, err
	}
	return c.Receive()
}

// Receive returns the next frame, without its length.
func (c Conn) Receive() ([]byte, error) {
	var length uint32
	if err := binary.Read(c, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	frame := make([]byte, length)
	_, err := io.ReadFull(c, frame)
	return frame, err
}

// Login authenticates with a mechanism that has one message.
func (c Conn) Login(mechanism, message string) (*kmsg.SASLAuthenticateResponse, error) {
	resp, err := c.Do(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism})
	if err == nil {
		err = kerr.ErrorForCode(resp.(*kmsg.SASLHandshakeResponse).ErrorCode)
	}
	if err == nil {
		resp, err = c.Do(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte(message)})
	}
	if err != nil {
		return nil, err
	}
	result := resp.(*kmsg.SASLAuthenticateResponse)
	return result, kerr.ErrorForCode(result.ErrorCode)
}

// Bearer returns the message with which OAUTHBEARER presents a token.
func Bearer(token string) string { return "n,,\x01auth=Bearer " + token + "\x01\x01" }

// UnsecuredToken returns a token without a signature that is valid for an hour.
func UnsecuredToken(user string) string {
	part := func(json string) string { return base64.RawURLEncoding.EncodeToString([]byte(json)) + "." }
	return part(`{"alg":"none"}`) + part(fmt.Sprintf(`{"sub":%q,"exp":%d}`, user, time.Now().Unix()+3600))
}

// An attempt is a case's request, sent by a user who has some of its rights.
type attempt struct {
	testCase
	user  string
	given []string
}

// attempts returns, for each case, an attempt without each of its rights, and then one with all.
func attempts(cases []testCase) (all []attempt) {
	for _, c := range cases {
		rights := strings.Split(c.rights, "; ")
		for missing := range len(rights) + 1 {
			given := slices.Delete(slices.Clone(rights), missing, min(missing+1, len(rights)))
			all = append(all, attempt{c, fmt.Sprint("user", len(all)), given})
		}
	}
	return all
}

// Run returns a line for each attempt, which begins with the name of its request. It skips the requests that the broker
// does not advertise.
func Run(ctx context.Context, dial func(context.Context) (net.Conn, error)) (lines []string, err error) {
	connect := func(user string) (Conn, error) {
		nc, err := dial(ctx)
		if err != nil {
			return Conn{}, err
		}
		if _, err = (Conn{nc}).Login("OAUTHBEARER", Bearer(UnsecuredToken(user))); err != nil {
			nc.Close()
		}
		return Conn{nc}, err
	}
	admin, err := connect("admin")
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	all, err := prepare(ctx, admin)
	if err != nil {
		return nil, err
	}
	for _, a := range all {
		c, err := connect(a.user)
		if err != nil {
			return lines, err
		}
		resp, err := c.Do(a.request)
		c.Close()
		if err != nil {
			return lines, fmt.Errorf("%s: %w", kmsg.NameForKey(a.request.Key()), err)
		}
		lines = append(lines, fmt.Sprintf("%s v%d%s with [%s] => %s",
			kmsg.NameForKey(a.request.Key()), a.request.GetVersion(), a.note, strings.Join(a.given, "; "), describe(resp, a.lists)))
	}
	return lines, nil
}

// prepare creates what the cases refer to and the ACLs of the attempts, which it returns.
func prepare(ctx context.Context, admin Conn) ([]attempt, error) {
	create := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000}
	for _, name := range []string{"a", "b", "old1", "old2", "old3"} {
		create.Topics = append(create.Topics, kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: 1})
	}
	created, err := admin.Do(create)
	if err != nil {
		return nil, err
	}
	ids := map[string][16]byte{}
	for _, t := range created.(*kmsg.CreateTopicsResponse).Topics {
		ids[t.Topic] = t.TopicID
	}
	versions, err := admin.Do(&kmsg.ApiVersionsRequest{})
	if err != nil {
		return nil, err
	}
	all := attempts(slices.DeleteFunc(cases(ids), func(c testCase) bool {
		return !slices.ContainsFunc(versions.(*kmsg.ApiVersionsResponse).ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == c.request.Key() })
	}))
	grants := &kmsg.CreateACLsRequest{Version: 3}
	for _, a := range all {
		for _, right := range a.given {
			operation, resource, _ := strings.Cut(right, " ")
			acls, err := acl.Parse(kmsg.ACLPermissionTypeAllow, a.user, operation, resource, acl.Wildcard)
			if err != nil {
				return nil, err
			}
			grants.Creations = append(grants.Creations, acls[0].Creation())
		}
	}
	// A broker applies metadata in order, so it knows the ACLs once it has the internal topics that are created later.
	for _, req := range []kmsg.Request{
		grants, &kmsg.FindCoordinatorRequest{CoordinatorKey: "g"}, &kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "x", CoordinatorType: 1},
		commit(9, ids), &kmsg.InitProducerIDRequest{TransactionalID: new("x"), TransactionTimeoutMillis: 60_000},
	} {
		if err := untilItSucceeds(ctx, admin, req); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func untilItSucceeds(ctx context.Context, c Conn, req kmsg.Request) error {
	for {
		resp, err := c.Do(req)
		if err != nil {
			return err
		}
		failed := false
		summary(reflect.ValueOf(resp).Elem(), func(code int16) bool { failed = failed || code != 0; return false })
		if !failed {
			return nil
		}
		if err := clock.Sleep(ctx, 200*time.Millisecond); err != nil {
			return errors.Join(err, fmt.Errorf("the last response was %+v", resp))
		}
	}
}

// describe returns "allowed" for a response without an error of authorization, unless its lists are of interest.
func describe(resp kmsg.Response, lists bool) string {
	denied, unsupported := false, false
	text := summary(reflect.ValueOf(resp).Elem(), func(code int16) bool {
		shown := slices.Contains([]int16{29, 30, 31, 53, 55}, code) // 55: not attempted, because another item was denied
		denied, unsupported = denied || shown, unsupported || code == kerr.UnsupportedVersion.Code
		return shown || lists && code != 0
	})
	switch {
	case unsupported:
		return Unsupported
	case !denied && !lists:
		return "allowed"
	}
	return text
}

// summary renders the names, the error codes that show selects, and the authorized operations of a response and its
// items. It sorts the items, whose order Kafka does not define.
func summary(v reflect.Value, show func(code int16) bool) string {
	var words []string
	for i := range v.NumField() {
		switch name, f := v.Type().Field(i).Name, reflect.Indirect(v.Field(i)); name {
		case "Topic", "Group", "GroupID", "Key", "ResourceName", "TransactionalID":
			if f.IsValid() && f.Kind() == reflect.String && f.String() != "" {
				words = append(words, f.String())
			}
		case "ErrorCode", "ConfigErrorCode":
			if show(int16(f.Int())) {
				words = append(words, fmt.Sprint(name, "=", f.Int()))
			}
		case "AuthorizedOperations", "ClusterAuthorizedOperations":
			if f.Int() >= 0 {
				words = append(words, fmt.Sprintf("operations=%b", f.Int()))
			}
		case "Topics", "Partitions", "Groups", "Resources", "Results", "Coordinators", "TransactionStates", "Markers", "Entries":
			var items []string
			for j := 0; f.Type().Elem().Kind() == reflect.Struct && j < f.Len(); j++ {
				if item := summary(f.Index(j), show); item != "" {
					items = append(items, "{"+item+"}")
				}
			}
			slices.Sort(items)
			words = append(words, items...)
		}
	}
	return strings.Join(words, " ")
}
