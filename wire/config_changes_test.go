package wire

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// A request may list very many resources and configs, so each must be processed only once.
func TestManyConfigChanges(t *testing.T) {
	const many = 60_000
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	for i := range many {
		r := kmsg.NewIncrementalAlterConfigsRequestResource()
		r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeTopic, fmt.Sprint(i/2*2) // each twice
		req.Resources = append(req.Resources, r)
	}
	last := &req.Resources[many-1]
	for i := range many {
		last.Configs = append(last.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: fmt.Sprint(i), Value: kmsg.StringPtr("1")})
	}
	began := time.Now()
	changes, refused, _ := ConfigChanges(req)
	require.Less(t, time.Since(began), 5*time.Second)
	require.Len(t, changes, many)
	require.Len(t, changes[many-1].Changes, many)
	require.ErrorIs(t, refused[0], metadata.ErrInvalidRequest)
}
