package rocketmq

import (
	"testing"

	"github.com/brokersim/brokersim/internal/testmain"
)

func TestMain(m *testing.M) { testmain.RunVirtual(m) }
