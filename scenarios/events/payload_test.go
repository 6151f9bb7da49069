package events

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

func TestMain(m *testing.M) { testmain.RunVirtual(m) }

// A contract says that a struct of package payload is meant for some kinds of events, and which keys these have.
type contract struct {
	payload reflect.Type
	decode  func(data map[string]any) any
	keys    []string
	kinds   []event.Kind
}

func reads[P any](keys string, kinds ...event.Kind) contract {
	return contract{reflect.TypeFor[P](), func(data map[string]any) any { return payload.Of[P](data) }, strings.Fields(keys), kinds}
}

var contracts = []contract{
	reads[payload.Failure]("error", event.BrokerFailed, event.CoordinatorFailed),
	reads[payload.Fault]("fault what type from to", event.FaultInjected),
	reads[payload.Fault]("fault what", event.FaultHealed),
	reads[payload.Term]("term", event.CoordinatorActive),
	reads[payload.Registration]("broker epoch clean", event.BrokerRegistered),
	reads[payload.Registration]("broker epoch reason", event.BrokerFenced),
	reads[payload.Registration]("broker epoch", event.BrokerUnfenced, event.BrokerShuttingDown, event.BrokerUnregistered),
	reads[payload.SessionExpiry]("silent", event.SessionExpired),
	reads[payload.Election]("leader epoch why unclean", event.LeaderElected),
	reads[payload.Election]("epoch", event.LeaderLost),
	reads[payload.ISRChange]("isr left", event.ISRShrunk),
	reads[payload.ISRChange]("isr joined", event.ISRGrown),
	reads[payload.ELRChange]("elr", event.ELRChanged),
	reads[payload.Reassignment]("from to", event.ReassignmentBegun, event.ReassignmentCompleted, event.ReassignmentCancelled),
	reads[payload.ConfigChange]("name value", event.ConfigChanged),
	reads[payload.EpochStart]("epoch offset", event.EpochStarted),
	reads[payload.LogChange]("from to why", event.LogTruncated, event.LogStartMoved),
	reads[payload.LogChange]("to why", event.LogReset),
	reads[payload.LogChange]("from to", event.LogCompacted),
	reads[payload.Damage]("stays", event.LogDamaged),
	reads[payload.Group]("group type member client link", event.GroupMemberJoined),
	reads[payload.Group]("group member link", event.GroupMemberLeft, event.GroupMemberExpired),
	reads[payload.Group]("group member old", event.GroupMemberReplaced),
	reads[payload.Group]("group type member client partitions", event.GroupMemberRevoking, event.GroupMemberAssigned),
	reads[payload.Group]("group generation member", event.GroupRebalancing),
	reads[payload.Group]("group generation members leader", event.GroupGeneration),
	reads[payload.Group]("group type generation members", event.GroupTarget, event.GroupStable),
	reads[payload.Group]("group type members", event.GroupConverted),
	reads[payload.Group]("group", event.GroupDeleted),
	reads[payload.Transaction]("id epoch", event.TransactionBegun, event.ProducerFenced, event.TransactionalIDExpired),
	reads[payload.Transaction]("id epoch commit resumed", event.TransactionPrepared),
	reads[payload.Transaction]("id epoch commit", event.TransactionEnded),
	reads[payload.ACLChange]("acl deleted", event.ACLChanged),
	reads[payload.CredentialChange]("user deleted", event.CredentialChanged),
	reads[payload.Denial]("principal request", event.AccessDenied),
}

// Each key of a contract must be in some event of each of its kinds. Wherever an event of such a kind has the key of a
// field, the field must get its value, which it does only if the types agree.
func TestPayloads_MatchWhatIsEmitted(t *testing.T) {
	emitted := emitEveryKind(t)
	for _, c := range contracts {
		for _, kind := range c.kinds {
			var seen []string
			for _, e := range emitted[kind] {
				decoded := reflect.ValueOf(c.decode(e.Data))
				for field, got := range decoded.Fields() {
					key := field.Tag.Get("key")
					if sent, ok := e.Data[key]; ok {
						seen = append(seen, key)
						require.Equal(t, sent, got.Interface(), "%v.%s does not get %q of %s", c.payload, field.Name, key, kind)
					}
				}
			}
			for _, key := range c.keys {
				assert.True(t, slices.Contains(seen, key), "none of %d events of kind %s has %q for %v", len(emitted[kind]), kind, key, c.payload)
			}
		}
	}
}

func TestPayloads_EveryFieldHasAContract(t *testing.T) {
	source, err := os.ReadFile("../../internal/observe/payload/types.go")
	require.NoError(t, err)
	keys := map[string][]string{} // by the name of the struct
	for _, c := range contracts {
		keys[c.payload.Name()] = append(keys[c.payload.Name()], c.keys...)
	}
	declared := regexp.MustCompile(`(?m)^type (\w+) struct`).FindAllStringSubmatch(string(source), -1)
	require.Len(t, declared, len(keys), "each struct in types.go needs a row in contracts")
	for _, c := range contracts {
		for field := range c.payload.Fields() {
			require.Contains(t, keys[c.payload.Name()], field.Tag.Get("key"), "no contract names %v.%s", c.payload, field.Name)
		}
	}
}
