package machine

import (
	"context"

	"github.com/brokersim/brokersim/internal/base/openfiles"
)

type openFilesKey struct{}

// WithOpenFiles returns a context with which brokersim.New starts a cluster whose disks keep their files
// open in that cache. It is for tests of this module.
func WithOpenFiles(ctx context.Context, files *openfiles.Cache) context.Context {
	return context.WithValue(ctx, openFilesKey{}, files)
}

// OpenFilesOf returns the cache of a context: that of the process, unless the context has another one.
func OpenFilesOf(ctx context.Context) *openfiles.Cache {
	if files, ok := ctx.Value(openFilesKey{}).(*openfiles.Cache); ok {
		return files
	}
	return openfiles.ProcessCache()
}
