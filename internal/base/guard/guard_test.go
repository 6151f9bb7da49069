package guard

import "testing"

func TestAGuardHoldsUntilItIsRemoved(t *testing.T) {
	restore := EpochFallback.Remove()
	if EpochFallback.Holds() || !TruncateByEpoch.Holds() || !LeaderEpoch.Holds() {
		t.Fatal("Remove must take away this guard and no other")
	}
	restore()
	if !EpochFallback.Holds() {
		t.Fatal("restore must bring the guard back")
	}
}

func TestEveryGuardHasAName(t *testing.T) {
	seen := map[string]Guard{}
	for g := TruncateByEpoch; g <= BrokerLease; g++ {
		if g == 16 || g == 19 || g == 20 || g == 22 {
			continue // no guard has this number any more
		}
		name := g.String()
		if name == "unknown guard" {
			t.Errorf("guard %d has no name", g)
		}
		if other, ok := seen[name]; ok {
			t.Errorf("guards %d and %d are both called %q", other, g, name)
		}
		seen[name] = g
	}
}

func BenchmarkHolds(b *testing.B) {
	for b.Loop() {
		if !MaximalISR.Holds() {
			b.Fatal("removed")
		}
	}
}
