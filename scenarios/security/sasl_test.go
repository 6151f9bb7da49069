package security

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/privileges"
	"github.com/brokersim/brokersim/page"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/wire"
)

var ann = brokersim.User("ann", secret)

func mechanisms(user, password, token string) []sasl.Mechanism {
	return []sasl.Mechanism{
		plain.Auth{User: user, Pass: password}.AsMechanism(), scram.Auth{User: user, Pass: password}.AsSha256Mechanism(),
		scram.Auth{User: user, Pass: password}.AsSha512Mechanism(), oauth.Auth{Token: token}.AsMechanism(),
	}
}

// ping logs in at one broker, once.
func ping(t *testing.T, c *brokertest.C, m sasl.Mechanism) error {
	cl := franz.Client(t, franz.Secure(c, c.TLSConfig(), m))
	defer cl.Close()
	_, err := cl.SeedBrokers()[0].Request(t.Context(), &kmsg.MetadataRequest{})
	return err
}

func TestLogin_EachMechanism(t *testing.T) {
	const name = "a=b,c" // SCRAM escapes these characters
	virtual(t, func(t *testing.T, c *brokertest.C) {
		for _, m := range mechanisms(name, secret, c.Token(name, time.Hour)) {
			require.NoError(t, produce(t, franz.Client(t, franz.Secure(c, c.TLSConfig(), m)), m.Name()))
		}
		require.Len(t, stored(t, c), 4)
		for _, m := range mechanisms(name, "wrong", "")[:3] {
			require.ErrorIs(t, ping(t, c, m), kerr.SaslAuthenticationFailed)
		}
		require.Equal(t, strings.Split(strings.Repeat(",the password is wrong", 3), ",")[1:], reasons(t, c, event.AuthenticationFailed))

		_, wrongPassword := connect(t, c, c.Broker(1)).Login("PLAIN", "\x00"+name+"\x00wrong")
		unknownUser, err := connect(t, c, c.Broker(1)).Login("PLAIN", "\x00bob\x00wrong")
		require.Equal(t, wrongPassword, err)
		require.Equal(t, "Authentication failed: Invalid username or password", *unknownUser.ErrorMessage)
		_, err = connect(t, c, c.Broker(1)).Login("GSSAPI", "")
		require.ErrorIs(t, err, kerr.UnsupportedSaslMechanism)
	}, brokersim.SASL(), brokersim.TLS(), brokersim.User(name, secret), brokersim.ACLs(brokersim.Allow(name, "write", "topic:orders")))
}

// The network must not take a token without a header for a request that still awaits its response.
func TestLogin_RawTokensThenFailNext(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		conn := connect(t, c, c.Broker(1))
		do[*kmsg.SASLHandshakeResponse](t, conn, &kmsg.SASLHandshakeRequest{Mechanism: "PLAIN"})
		response, err := conn.Exchange([]byte("\x00ann\x00" + secret))
		require.NoError(t, err)
		require.Empty(t, response)
		c.Broker(1).FailNext(kmsg.ListGroups.Int16(), kerr.CoordinatorLoadInProgress, 1)
		conn.SetDeadline(time.Now().Add(time.Second))
		require.Equal(t, kerr.CoordinatorLoadInProgress.Code, do[*kmsg.ListGroupsResponse](t, conn, &kmsg.ListGroupsRequest{}).ErrorCode)
	}, brokersim.SASL("PLAIN"), ann)
}

func TestPasswordRotated(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := franz.Client(t, withPassword(c, secret))
		require.NoError(t, produce(t, cl, "before"))
		require.NoError(t, c.SetPassword(t.Context(), "ann", "new"))
		require.NoError(t, produce(t, cl, "on the open connection"))
		require.Empty(t, reasons(t, c, event.AuthenticationFailed))

		leader := c.Leader("orders", 0)
		require.NoError(t, leader.Kill())
		c.Must(brokersim.NewLeader("orders", 0, leader.ID()))
		var failed sync.WaitGroup
		failed.Go(func() { _ = produce(t, cl, "after the failover") })
		requireFailure(t, c, "the password is wrong")
		cl.Close()
		failed.Wait()
		require.NoError(t, produce(t, franz.Client(t, withPassword(c, "new")), "with the new password"))
		require.Equal(t, []string{"before", "on the open connection", "with the new password"}, stored(t, c))
		require.Equal(t, 2, clustertest.Count(t, c, event.CredentialChanged))
	}, brokersim.SASL("SCRAM-SHA-256"), ann)
}

func TestEndSessions_ClosesOnlyThoseOfTheUser(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		annConn, bobConn := login(t, c, c.Broker(1), "ann"), login(t, c, c.Broker(2), "bob")
		require.Equal(t, 1, c.EndSessions("ann"))
		requireClosed(t, annConn)
		do[*kmsg.MetadataResponse](t, bobConn, &kmsg.MetadataRequest{})
		require.Equal(t, 1, c.EndSessions("*"))
		requireClosed(t, bobConn)
		require.Equal(t, 2, clustertest.Count(t, c, event.SessionsEnded))
	}, brokersim.SASL(), brokersim.TLS())
}

func TestSCRAMUsers_ThroughTheProtocol(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		admin := kadm.NewClient(franz.Client(t, withPassword(c, secret)))
		altered, err := admin.AlterUserSCRAMs(t.Context(), []kadm.DeleteSCRAM{{User: "cay", Mechanism: kadm.ScramSha256}},
			[]kadm.UpsertSCRAM{{User: "bob", Mechanism: kadm.ScramSha512, Iterations: 5000, Password: "pw"}})
		require.NoError(t, err)
		require.NoError(t, altered["bob"].Err)
		require.ErrorIs(t, altered["cay"].Err, kerr.ResourceNotFound)
		c.Must(clustertest.MetadataPropagated)
		described, err := admin.DescribeUserSCRAMs(t.Context())
		require.NoError(t, err)
		require.Len(t, described["ann"].CredInfos, 2)
		require.Equal(t, []kadm.CredInfo{{Mechanism: kadm.ScramSha512, Iterations: 5000}}, described["bob"].CredInfos)

		bob := mechanisms("bob", "pw", "")
		require.NoError(t, ping(t, c, bob[2]))
		require.ErrorIs(t, ping(t, c, bob[0]), kerr.SaslAuthenticationFailed)
		require.NoError(t, c.DeleteUser(t.Context(), "bob"))
		require.ErrorIs(t, ping(t, c, bob[2]), kerr.SaslAuthenticationFailed)
	}, brokersim.SASL(), ann)
}

func TestRestartedBrokerKnowsUsers(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		node, b := c.Coordinator().Node(1), c.Broker(1)
		require.NoError(t, node.Kill())
		require.NoError(t, b.Kill())
		require.NoError(t, b.Start())
		time.AfterFunc(time.Second, func() { _ = node.Start() }) // it restores the users and ACLs from a snapshot
		conn := connect(t, c, b)
		_, err := conn.Login("PLAIN", "\x00ann\x00"+secret)
		require.NoError(t, err)
		require.Len(t, do[*kmsg.MetadataResponse](t, conn, &kmsg.MetadataRequest{}).Topics, 1)
	}, brokersim.SASL("PLAIN"), ann, brokersim.ACLs(brokersim.Allow("ann", "describe", "topic:orders")), brokersim.SnapshotEvery(1))
}

func TestTokenExpiresUnderLoad(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		fresh := oauth.Oauth(func(context.Context) (oauth.Auth, error) {
			return oauth.Auth{Token: c.Token("ann", 10*time.Second)}, nil
		})
		cl, stale := franz.Client(t, franz.Secure(c, nil, fresh)), connect(t, c, c.Broker(1))
		token := privileges.Bearer(c.Token("ann", 10*time.Second))
		_, err := stale.Login("OAUTHBEARER", token)
		require.NoError(t, err)
		for i := range 25 {
			require.NoError(t, produce(t, cl, fmt.Sprint(i)))
			time.Sleep(time.Second)
		}
		require.Empty(t, reasons(t, c, event.AuthenticationFailed), "a client that authenticates again notices nothing")
		requireClosed(t, stale)
		requireFailure(t, c, "session has expired")

		conn := connect(t, c, c.Broker(1))
		challenge, err := conn.Login("OAUTHBEARER", token)
		require.NoError(t, err)
		require.JSONEq(t, `{"status":"invalid_token"}`, string(challenge.SASLAuthBytes))
		final := do[*kmsg.SASLAuthenticateResponse](t, conn, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte{1}})
		require.Equal(t, kerr.SaslAuthenticationFailed.Code, final.ErrorCode)
		requireFailure(t, c, "the token expired")
		require.Len(t, reasons(t, c, event.AuthenticationFailed), 2)

		_, err = connect(t, c, c.Broker(1)).Login("OAUTHBEARER", privileges.Bearer(privileges.UnsecuredToken("ann")))
		require.NoError(t, err)
		requireFailure(t, c, "UnsecuredTokens")
	}, brokersim.SASL("OAUTHBEARER"))
}

func TestReauthBehindWaitingProduce(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		leader := c.Leader("orders", 0)
		conn := login(t, c, leader, "ann")
		time.AfterFunc(200*time.Millisecond, c.Net().Cut([]brokersim.End{brokersim.B(leader.ID())}, []brokersim.End{brokersim.B(c.Followers("orders", 0)[0].ID())}).Heal)
		requests := []kmsg.Request{
			&kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 10_000, Topics: []kmsg.ProduceRequestTopic{
				{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batchtest.NewBatch("one")}}},
			}},
			&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "OAUTHBEARER"},
			&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte(privileges.Bearer(c.Token("ann", time.Hour)))},
		}
		for i, req := range requests {
			_, err := conn.Write(wire.AppendRequest(nil, wire.Header{CorrelationID: int32(i)}, req))
			require.NoError(t, err)
		}
		var resp kmsg.Response
		for i, req := range requests {
			frame, err := conn.Receive()
			require.NoError(t, err)
			resp = req.ResponseKind()
			id, err := wire.DecodeResponse(frame, resp)
			require.NoError(t, err)
			require.EqualValues(t, i, id)
		}
		require.EqualValues(t, 5000, resp.(*kmsg.SASLAuthenticateResponse).SessionLifetimeMillis)
		require.Equal(t, []string{"one"}, stored(t, c))
		require.Zero(t, clustertest.Count(t, c, event.ConfigIgnored))
	}, brokersim.SASL(), brokersim.BrokerConfig("connections.max.reauth.ms=5000"))
}

func TestReauthAsSomebodyElse(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		conn := login(t, c, c.Broker(1), "ann")
		_, err := conn.Login("OAUTHBEARER", privileges.Bearer(c.Token("bob", time.Hour)))
		require.ErrorIs(t, err, kerr.SaslAuthenticationFailed)
		requireClosed(t, conn)
		requireFailure(t, c, "cannot change its user")

		_, err = login(t, c, c.Broker(1), "ann").Login("PLAIN", "\x00ann\x00"+secret)
		require.ErrorIs(t, err, kerr.SaslAuthenticationFailed)
		requireFailure(t, c, "another mechanism")
	}, brokersim.SASL("PLAIN", "OAUTHBEARER"), ann)
}

func requestToken(c *brokertest.C, password string) (status int, token string) {
	req := httptest.NewRequest(http.MethodPost, "/token", strings.NewReader("grant_type=client_credentials"))
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.SetBasicAuth("ann", password)
	w := httptest.NewRecorder()
	c.TokenHandler(time.Minute).ServeHTTP(w, req)
	var body struct {
		Token string `json:"access_token"`
	}
	_ = json.Unmarshal(w.Body.Bytes(), &body) // the caller notices a missing token
	return w.Code, body.Token
}

func TestTokenEndpoint(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		status, _ := requestToken(c, "wrong")
		require.Equal(t, http.StatusUnauthorized, status)
		requireFailure(t, c, "the password is wrong")
		down := c.FailTokenEndpoint()
		status, _ = requestToken(c, secret)
		require.Equal(t, http.StatusServiceUnavailable, status)
		down.Heal()

		c.SlowTokenEndpoint(3 * time.Second)
		began := time.Now()
		_, token := requestToken(c, secret)
		require.Equal(t, 3*time.Second, time.Since(began))
		resp, err := connect(t, c, c.Broker(1)).Login("OAUTHBEARER", privileges.Bearer(token))
		require.NoError(t, err)
		require.InDelta(t, 60_000, resp.SessionLifetimeMillis, 1000)
	}, brokersim.SASL("OAUTHBEARER"), ann)
}

func TestQuota_EachUserHasItsOwnBucket(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		leader := c.Leader("orders", 0)
		do[*kmsg.AlterClientQuotasResponse](t, login(t, c, leader, "admin"), &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user"}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 100}},
		}}})
		throttle := func(user string) int32 {
			return do[*kmsg.ProduceResponse](t, login(t, c, leader, user), &kmsg.ProduceRequest{Version: 9, Acks: 1, Topics: []kmsg.ProduceRequestTopic{
				{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batchtest.NewBatch(strings.Repeat("x", 600))}}},
			}}).ThrottleMillis
		}
		require.Zero(t, throttle("ann"))
		require.Zero(t, throttle("bob"))
		require.Positive(t, throttle("ann"))
	}, brokersim.SASL("OAUTHBEARER"))
}

// lockedBuffer collects the output of several goroutines.
type lockedBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.Write(p)
}

func TestNoSecretAnywhere(t *testing.T) {
	var out lockedBuffer
	dir, recorder := t.TempDir(), page.New("security")
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.DataDir(dir), brokersim.SASL(), ann, recorder.Option(),
		brokersim.TraceTo(&out), brokersim.Logger(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}))))
	token := c.Token("ann", time.Hour)
	for _, m := range mechanisms("ann", secret, token) {
		require.NoError(t, ping(t, c, m))
	}
	require.NoError(t, c.SetPassword(t.Context(), "ann", secret+"-2"))
	require.Error(t, ping(t, c, mechanisms("ann", secret, "")[0]))
	_, err := connect(t, c, c.Broker(1)).Login("OAUTHBEARER", privileges.Bearer(token+"x"))
	require.NoError(t, err)
	_, err = connect(t, c, c.Broker(1)).Exchange([]byte("\x00ann\x00" + secret))
	require.Error(t, err)
	requestToken(c, secret)
	c.Dump(&out)
	saved, err := recorder.Page(nil)
	require.NoError(t, err)
	require.NoError(t, c.Close())

	require.Contains(t, out.String(), "the password is wrong")
	out.Write(saved)
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			var content []byte
			content, err = os.ReadFile(filepath.Join(dir, name))
			out.Write(content)
		}
		return err
	}))
	for _, planted := range []string{secret, token[strings.LastIndex(token, "."):]} {
		require.False(t, bytes.Contains(out.Bytes(), []byte(planted)), planted)
	}

	resumed := brokertest.Start(t, brokersim.DataDir(dir), brokersim.SASL())
	require.NoError(t, ping(t, resumed, mechanisms("ann", secret+"-2", "")[1]), "the data directory has the credential")
}

func TestOptions_MistakesAreExplained(t *testing.T) {
	for want, opts := range map[string][]brokersim.Option{
		`SASL("GSSAPI"): the mechanisms are`:       {brokersim.SASL("gssapi")},
		"add SASL":                                 {ann},
		"given twice":                              {brokersim.SASL(), ann, ann},
		"there is no such listener":                {brokersim.OnListener("docker", brokersim.TLS())},
		"only SASL, TLS and MutualTLS":             {brokersim.OnListener("clients", ann)},
		`"reed" is not an operation`:               {brokersim.ACLs(brokersim.Allow("ann", "reed", "topic:a"))},
		`"orders" is not a resource`:               {brokersim.ACLs(brokersim.Allow("ann", "read", "orders"))},
		"neither an IP address nor a CIDR range":   {brokersim.ACLs(brokersim.Deny("ann", "read", "cluster").From("localhost"))},
		`super.users: "ann" has no type`:           {brokersim.ACLs(), brokersim.BrokerConfig("super.users=ann")},
		`ssl.principal.mapping.rules: "CN" is nei`: {brokersim.TLS(), brokersim.BrokerConfig("ssl.principal.mapping.rules=CN")},
	} {
		_, err := brokersim.New(t.Context(), opts...)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), secret)
	}
}

func TestOnListener_SecuresOnlyThatListener(t *testing.T) {
	dir := t.TempDir()
	opts := []brokersim.Option{brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Listener("outside", nil, "localhost"),
		brokersim.OnListener("outside", brokersim.TLS(), brokersim.SASL("PLAIN")), brokersim.AuthorityDir(dir), ann}
	earlier, c := brokertest.Start(t, opts...), brokertest.Start(t, opts...)
	require.NoError(t, franz.Client(t, c).Ping(t.Context()))
	protocol, _ := c.SecurityProtocol("outside")
	require.Equal(t, "SASL_SSL", protocol)
	nc, err := franz.Secure(c, earlier.TLSConfig()).Dial(t.Context(), "tcp", c.AddrsOf("outside")[0])
	require.NoError(t, err, "both clusters have the authority in the directory")
	defer nc.Close()
	_, err = privileges.Conn{Conn: nc}.Login("PLAIN", "\x00ann\x00"+secret)
	require.NoError(t, err)
}
