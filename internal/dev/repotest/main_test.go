package repotest

import (
	"log"
	"os"
	"testing"

	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// TestMain changes to the repository's root, because the tests name files by their paths from there.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../.."); err != nil {
		log.Fatal(err)
	}
	testmain.Run(m)
}
