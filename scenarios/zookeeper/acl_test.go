package zookeeper

import (
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/page"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

func login(credentials string) jute.Fields {
	return request(jute.Auth).Int(0).Text("digest").Text(credentials)
}

func grantAll(scheme, id string) znode.ACLEntry {
	return znode.ACLEntry{Perms: znode.MayAll, Identity: znode.Identity{Scheme: scheme, ID: id}}
}

func creationWithACL(path string, acl ...znode.ACLEntry) jute.Fields {
	return request(jute.Create).Text(path).Buffer(nil).ACLEntries(acl).Int(0)
}

// connectAs is connect for a client that logs in.
func (s *scenario) connectAs(credentials string, nodes ...int32) *zk.Conn {
	conn := s.connect(nodes...)
	s.NoError(conn.AddAuth("digest", []byte(credentials)))
	return conn
}

// requireOnlyAnn checks through one node that ann, and no other client, may read and write the znode.
func (s *scenario) requireOnlyAnn(node int32, path string) {
	ann, eve := s.connectAs("ann:secret", node), s.connectAs("ann:guess", node)
	acl, _, err := ann.GetACL(path)
	s.NoError(err)
	s.Equal(zk.DigestACL(zk.PermAll, "ann", "secret"), acl)
	_, err = ann.Set(path, nil, -1)
	s.NoError(err)
	_, _, err = eve.Get(path)
	s.ErrorIs(err, zk.ErrNoAuth)
	_, err = eve.Set(path, nil, -1)
	s.ErrorIs(err, zk.ErrNoAuth)
}

// The client's node is also the active one. The znode changes while the client is disconnected.
func TestACL_LoginAndWatchSurviveAFailover(t *testing.T) {
	runScenario(t, func(s *scenario) {
		ann, writer := s.connectAs("ann:secret", 1, 2), s.connectAs("ann:secret", 3)
		_, err := ann.Create("/a", nil, zk.FlagEphemeral, zk.AuthACL(zk.PermAll))
		s.NoError(err)
		_, _, missed, err := ann.GetW("/a")
		s.NoError(err)

		cut := s.c.Net().Cut([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.Q(2)})
		s.NoError(s.node(1).Kill())
		s.awaitSync(writer)
		_, err = writer.Set("/a", nil, -1)
		s.NoError(err)
		cut.Heal()
		s.Equal(zk.EventNodeDataChanged, s.awaitWatch(missed))

		_, _, changed, err := ann.GetW("/a")
		s.NoError(err)
		s.requireOnlyAnn(3, "/a")
		s.Equal(zk.EventNodeDataChanged, s.awaitWatch(changed))
	})
}

// A client that reconnects logs in first, and then restores its watches from the newest zxid in any response.
func TestACL_LoginResponseHasNoZxid(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(1, znode.Session{})
		h.sendAll([]jute.Fields{login("ann:secret"), request(jute.Ping)})
		responses := h.receive(2)
		s.Zero(responses[0].zxid)
		s.Positive(responses[1].zxid)
	}, brokersim.Coordinators(1))
}

func TestACL_LoginKeepsItsPlaceAmongPipelinedRequests(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h, digest := s.rawClient(2, znode.Session{}), zk.DigestACL(zk.PermAll, "ann", "secret")[0].ID
		h.sendAll([]jute.Fields{
			creationWithACL("/a", grantAll("digest", digest)), getData("/a", false), setData("/a", nil, -1),
			login("ann:secret"), setData("/a", nil, 0), getData("/a", false),
		})
		var codes []znode.Error
		for _, r := range h.receive(6) {
			codes = append(codes, r.err)
		}
		s.Equal([]znode.Error{0, znode.ErrNoAuth, znode.ErrNoAuth, 0, 0, 0}, codes)
	})
}

// Node 3 misses so many entries that it is sent a snapshot. The next cluster reads the ACL from snapshots or from logs.
func TestACL_SurvivesSnapshotsAndRestarts(t *testing.T) {
	for _, every := range []int{16, 8192} {
		dir := brokersim.DataDir(t.TempDir())
		runScenario(t, func(s *scenario) {
			ann, eve := s.connectAs("ann:secret", 1), s.connect(2)
			s.NoError(s.node(3).Kill())
			_, err := ann.Create("/a", nil, 0, zk.AuthACL(zk.PermAll))
			s.NoError(err)
			_, err = ann.Create("/a/allowed", nil, 0, open)
			s.NoError(err)
			_, err = eve.Create("/a/denied", nil, 0, open)
			s.ErrorIs(err, zk.ErrNoAuth)
			for range 150 {
				s.awaitSync(ann)
			}
			time.Sleep(3 * time.Second)
			s.NoError(s.node(3).Start())
			s.requireOnlyAnn(3, "/a")
		}, dir, brokersim.SnapshotEvery(every))
		runScenario(t, func(s *scenario) {
			s.requireOnlyAnn(2, "/a")
			s.Equal([]string{"allowed"}, s.children(s.connectAs("ann:secret", 3), "/a"))
		}, dir)
	}
}

// The root is a stored znode, so its ACL applies. Kafka's znodes below it stay open, whatever ACL a client asks for.
func TestACL_KafkasZnodesStayOpen(t *testing.T) {
	runScenario(t, func(s *scenario) {
		ann, eve := s.connectAs("ann:secret", 1), s.connect(1)
		_, err := ann.SetACL("/", zk.AuthACL(zk.PermAll), -1)
		s.NoError(err)
		s.requireOnlyAnn(1, "/")
		_, err = ann.SetACL("/brokers", zk.AuthACL(zk.PermAll), -1)
		s.ErrorIs(err, zk.ErrNoAuth)

		_, err = ann.Create("/brokers/topics/orders", []byte(`{"version":1,"partitions":{"0":[1]}}`), 0, zk.AuthACL(zk.PermAll))
		s.NoError(err)
		acl, _, err := eve.GetACL("/brokers/topics/orders")
		s.NoError(err)
		s.Equal(open, acl)
		s.create(eve, "/admin/delete_topics/orders", "", 0)
		s.False(s.exists(eve, "/brokers/topics/orders"))
	}, brokersim.Coordinators(1))
}

// The password is sent wherever a client can put it, correctly or by mistake.
func TestACL_NoSecretInAnyOutput(t *testing.T) {
	const password = "planted-password"
	digest := zk.DigestACL(zk.PermAll, "ann", password)[0].ID
	hash, dir, recorder := strings.TrimPrefix(digest, "ann:"), t.TempDir(), page.New("secrets")
	recorder.IncludeRecordData()
	var logged, traced strings.Builder
	outputs := map[string]string{}
	runScenario(t, func(s *scenario) {
		ann, eve := s.rawClient(1, znode.Session{}), s.rawClient(1, znode.Session{})
		s.NoError(ann.try(login("ann:" + password)))
		s.NoError(ann.try(creationWithACL("/a", grantAll("digest", digest), grantAll("auth", "ann:"+password))))
		s.ErrorIs(eve.try(setData("/a", nil, -1)), znode.ErrNoAuth)
		for _, e := range []znode.ACLEntry{
			grantAll("digest", password), grantAll("digest", digest+":x"), grantAll("ip", digest), grantAll("auth", password),
			grantAll(password, digest), grantAll("digest", strings.Repeat(password, 20)+":"+hash),
		} {
			s.ErrorIs(eve.try(creationWithACL("/b", e)), znode.ErrInvalidACL)
		}
		s.ErrorIs(ann.try(login("ann:" + password)[:30]), znode.ErrMarshalling)
		for _, q := range []jute.Fields{request(jute.Auth).Int(0).Text(password).Text(password), login(strings.Repeat(password, 20))} {
			s.ErrorIs(s.rawClient(1, znode.Session{}).try(q), znode.ErrAuthFailed)
		}
		for _, word := range []string{"stat", "mntr", "dump", "envi"} {
			h := s.dial(1)
			fmt.Fprint(h, word)
			response, err := io.ReadAll(h)
			s.NoError(err)
			outputs[word] = string(response)
		}
		time.Sleep(2 * timeout) // the sessions expire

		var dump strings.Builder
		s.c.Dump(&dump)
		outputs["dump of the cluster"], outputs["snapshot"] = dump.String(), fmt.Sprintf("%+v", s.c.Snapshot())
		for _, e := range clustertest.Events(t, s.c) {
			outputs["events"] += fmt.Sprintln(e, e.Data, e.Once)
		}
		s.Contains(s.rejections(), "entry 1 names no valid identity")
		s.Contains(s.rejections(), "its scheme is not supported")
	}, brokersim.Coordinators(1), brokersim.DataDir(dir), brokersim.SnapshotEvery(4), brokersim.TraceTo(&traced), recorder.Option(),
		brokersim.Logger(slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug}))))

	saved, err := recorder.Page(nil)
	require.NoError(t, err)
	outputs["page"], outputs["log"], outputs["trace"] = string(saved), logged.String(), traced.String()
	require.True(t, strings.Contains(outputs["page"], "names no valid identity"), "the page has the events as plain text")
	for name, output := range outputs {
		require.NotEmpty(t, output, name)
		// Formats escape the other characters of Base64, so the search is for the longest run of letters and digits.
		runs := strings.FieldsFunc(hash, func(r rune) bool { return strings.ContainsRune("+/=", r) })
		for _, secret := range []string{password, slices.MaxFunc(runs, func(a, b string) int { return len(a) - len(b) })} {
			require.False(t, strings.Contains(output, secret), "the %s has %s", name, secret)
		}
	}

	var stored []byte
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		stored = append(stored, content...)
		return err
	}))
	require.True(t, strings.Contains(string(stored), hash), "the data directory needs the hash")
	require.False(t, strings.Contains(string(stored), password), "the data directory has the password")
}

// longCredentials returns credentials whose id has the greatest allowed length.
func longCredentials(i int) string { return fmt.Sprintf("%0227d:secret", i) }

func TestLimits_LoginsAndACLEntries(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(1, znode.Session{})
		for i := range 32 {
			s.NoError(h.try(login(longCredentials(i))))
		}
		s.NoError(h.try(login(longCredentials(0))), "a repeated login does not count")

		var acl znode.ACL
		for i := range 101 {
			acl = append(acl, grantAll("digest", fmt.Sprintf("%0254d:x", i)))
		}
		withAuth := func(n int) znode.ACL { return append(acl[:n:n], grantAll("auth", "")) }
		s.NoError(h.try(creationWithACL("/a", acl[:100]...)))
		s.NoError(h.try(creationWithACL("/b", withAuth(68)...)))
		for want, acl := range map[string]znode.ACL{
			"it has 101 entries, and 100 are allowed":        acl,
			"expands it to 101 entries, and 100 are allowed": withAuth(69),
			"entry 2 has 257 bytes, and 256 are allowed":     {acl[0], grantAll("digest", acl[0].ID+"x")},
		} {
			s.ErrorIs(h.try(creationWithACL("/c", acl...)), znode.ErrInvalidACL)
			s.ErrorIs(h.try(request(jute.SetACL).Text("/b").ACLEntries(acl).Int(-1)), znode.ErrInvalidACL)
			s.NoError(h.try(request(jute.Multi).Part(jute.Create, 0).Text("/c").Buffer(nil).ACLEntries(acl).Int(0).End()))
			s.ErrorIs(h.try(getData("/c", false)), znode.ErrNoNode)
			s.Contains(s.rejections(), want)
		}

		s.ErrorIs(h.try(login("one:more")), znode.ErrAuthFailed)
		s.ErrorIs(h.try(request(jute.Ping)), net.ErrClosed)
		s.Contains(s.rejections(), "has 32 logins already")
		s.ErrorIs(s.rawClient(1, h.session).try(login("x"+longCredentials(0))), znode.ErrAuthFailed)
		s.Contains(s.rejections(), "257 bytes, and 256 are allowed; use a shorter name")
	}, brokersim.Coordinators(1))
}

// The writes are small, but with the identities that each carries they exceed the limit for a request between nodes.
func TestLimits_PipelinedWritesWithManyLogins(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(1, znode.Session{})
		for i := range 32 {
			s.NoError(h.try(login(longCredentials(i))))
		}
		s.NoError(h.try(creationWithACL("/n", grantAll("auth", ""))))
		h.sendAll(increments("/n", 900))
		responses := h.receive(900)
		s.Len(responses, 900)
		s.Zero(responses[899].err)
	}, brokersim.Coordinators(1), brokersim.BrokerConfig("socket.request.max.bytes=1000000"))
}
