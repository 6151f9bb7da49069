package security

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// resume runs f on the cluster in a directory, in virtual time. f gets the warnings of the start, one on each line.
func resume(t *testing.T, dir string, f func(t *testing.T, c *brokertest.C, warnings string), opts ...brokersim.Option) {
	t.Helper()
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append(opts, brokersim.DataDir(dir), brokersim.Brokers(1), brokersim.Coordinators(1))...)
		f(t, c, strings.Join(c.Warnings(), "\n"))
	})
}

func canLogIn(t *testing.T, c *brokertest.C, user string) bool {
	return ping(t, c, mechanisms(user, secret, "")[0]) == nil
}

func startOnly(*testing.T, *brokertest.C, string) {}

func TestPrune_DeletesOnlyUsersThatOptionsGave(t *testing.T) {
	const bob = "bob \xff%" // JSON cannot hold this name
	dir, plain := t.TempDir(), brokersim.SASL("PLAIN")
	resume(t, dir, func(t *testing.T, c *brokertest.C, warnings string) {
		require.Empty(t, warnings)
		require.NoError(t, c.SetPassword(t.Context(), "eve", secret))
		require.NoError(t, c.DeleteUser(t.Context(), "ann"))
	}, plain, ann, brokersim.User(bob, secret))

	resume(t, dir, func(t *testing.T, c *brokertest.C, warnings string) {
		require.Regexp(t, `^these users were deleted .*: "ann"\nthese users of an earlier start .*: "bob \\xff%"; use Prune to delete them$`, warnings)
		require.NoError(t, c.SetPassword(t.Context(), bob, secret), "a new password does not change where a user came from")
	}, plain, ann)

	resume(t, dir, startOnly, brokersim.Prune(), brokersim.ACLs()) // without SASL, the record must survive

	resume(t, dir, func(t *testing.T, c *brokertest.C, warnings string) {
		require.Empty(t, warnings)
		require.True(t, canLogIn(t, c, "ann"))
		require.True(t, canLogIn(t, c, "eve"))
		require.Error(t, c.DeleteUser(t.Context(), bob), "he has no password left")
		require.NoError(t, c.SetPassword(t.Context(), bob, secret))
	}, plain, ann, brokersim.Prune())

	resume(t, dir, func(t *testing.T, c *brokertest.C, _ string) {
		require.False(t, canLogIn(t, c, "ann"))
		require.NoError(t, c.DeleteUser(t.Context(), bob), "he was created at run time since")
	}, plain, brokersim.Prune())
}

func TestPrune_DeletesOnlyACLsThatOptionsGave(t *testing.T) {
	dir := t.TempDir()
	read, write := brokersim.Allow("ann", "read", "topic:orders"), brokersim.Allow("ann", "write", "topic:orders")
	granted := brokersim.Allow("ann", "write", "topic:orders*")
	resume(t, dir, func(t *testing.T, c *brokertest.C, _ string) {
		require.NoError(t, c.Grant(t.Context(), granted))
		require.NoError(t, c.Revoke(t.Context(), read))
	}, brokersim.ACLs(brokersim.Allow("ann", "read,write", "topic:orders")))

	resume(t, dir, func(t *testing.T, _ *brokertest.C, warnings string) {
		require.Regexp(t, `^these ACLs were deleted .*: "allow User:ann read topic:orders"\n.* stay in force.*: "allow User:ann write topic:orders"; use Prune`, warnings)
	}, brokersim.ACLs(read))

	resume(t, dir, func(t *testing.T, c *brokertest.C, warnings string) {
		require.Empty(t, warnings)
		require.ErrorContains(t, c.Revoke(t.Context(), write), "there is no ACL")
		require.NoError(t, c.Revoke(t.Context(), read, granted))
	}, brokersim.ACLs(read), brokersim.Prune())
}

// An earlier release did not record where a user came from.
func TestPrune_NamesAndKeepsUsersOfUnknownOrigin(t *testing.T) {
	dir, plain := t.TempDir(), brokersim.SASL("PLAIN")
	resume(t, dir, startOnly, plain, ann, brokersim.User("bob", secret))
	file, identity := filepath.Join(dir, "cluster.json"), map[string]any{}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &identity))
	require.Contains(t, identity, "given")
	delete(identity, "given")
	text, err = json.Marshal(identity)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, text, 0o644))

	resume(t, dir, func(t *testing.T, c *brokertest.C, warnings string) {
		require.Contains(t, warnings, `: "bob"; their origin is not recorded`)
		require.True(t, canLogIn(t, c, "bob"))
	}, plain, ann, brokersim.Prune())
}
