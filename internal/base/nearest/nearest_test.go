package nearest

import (
	"strings"
	"testing"
)

func TestTo_ReturnsTheClosestName(t *testing.T) {
	names := []string{"orders", "kill", "fill", "up", "min.insync.replicas", "größe"}
	for typed, want := range map[string]string{
		"order": "orders", "odrers": "orders", "orderss": "orders", " ORDERS ": "orders",
		"kil": "kill", "bill": "fill", "UP": "up", "min_insync_replica": "min.insync.replicas",
		"große": "größe", "payments": "", "us": "", "": "", strings.Repeat("orders", 10_000): "",
	} {
		if got, ok := To(typed, names); got != want || ok != (want != "") {
			t.Errorf("To(%.20q) = %q, %t; want %q", typed, got, ok, want)
		}
	}
}

func TestHint_SuggestsAnotherNameOrIsEmpty(t *testing.T) {
	for typed, want := range map[string]string{"Orders": `; did you mean "orders"?`, "orders": "", "bills": ""} {
		if got := Hint(typed, []string{"orders"}); got != want {
			t.Errorf("Hint(%q) = %q, want %q", typed, got, want)
		}
	}
}
