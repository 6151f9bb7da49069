package brokersim

import (
	"testing"

	"github.com/brokersim/brokersim/internal/dev/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
